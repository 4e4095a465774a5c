# replace_in_file FILE PATTERN TEXT; neither has a control character in it.
replace_in_file() { sed -E -i "s"$'\x01'"$2"$'\x01'"$3"$'\x01'"g" "$1"; }
