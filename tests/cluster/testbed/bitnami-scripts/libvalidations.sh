is_boolean_yes() { [[ "${1,,}" =~ ^(1|yes|true)$ ]]; }
