# Compares two datasets by the rule of redis/history.cpp. A position is
#   REPLID AT_LEAST AT_MOST PREVIOUS_REPLID BRANCH_OFFSET SOURCE KEYS
# with "-" for no previous history. SOURCE is replica, files or complete-files.
# shellcheck shell=dash disable=SC2086

# writes_in BYTES prints none, possible or certain. A ping has 14 bytes, and the
# request for acknowledgements at a shutdown has 37.
writes_in() {
  if [ "$1" -le 14 ]; then
    echo none
  elif [ $(($1 % 14)) = 0 ] || { [ "$1" -ge 37 ] && [ $((($1 - 37) % 14)) = 0 ]; }; then
    echo possible
  else
    echo certain
  fi
}

# read_positions OWN OTHER fails if they have no common history. Otherwise
# `shared` and `most_shared` are the bounds of what OTHER has of OWN's history.
read_positions() {
  set -- $1 $2
  id=$1 at_least=$2 at_most=$3 previous=$4 branch=$5 count=$7
  shift 7
  other_id=$1 other_at_least=$2 other_at_most=$3 other_source=$6 other_count=$7
  if [ "$id" = "$1" ] || [ "$previous" = "$1" ]; then
    shared=$2 most_shared=$3
  elif [ "$4" != - ] && { [ "$id" = "$4" ] || [ "$previous" = "$4" ]; }; then
    shared=$5 most_shared=$5
  else
    return 1
  fi
  [ "$id" != "$1" ] && [ "$id" != "$4" ] || return 0
  shared=$((shared < branch ? shared : branch))
  most_shared=$((most_shared < branch ? most_shared : branch))
}

may_differ_only_by_pings() {
  [ "$id" != "$other_id" ] || [ "$count" = "$other_count" ] || return
  [ "$(writes_in "$1")" != certain ]
}

is_within_complete_files() {
  [ "$id:$other_source" = "$other_id:complete-files" ] || return
  [ "$at_least" -gt "$other_at_least" ] || return 0
  [ "$at_least" -le "$other_at_most" ] && may_differ_only_by_pings $((at_least - other_at_least))
}

# own_writes OWN OTHER prints whether OWN has writes that OTHER lacks.
own_writes() (
  if ! read_positions "$1" "$2"; then
    echo possible
  elif is_within_complete_files || [ "$(writes_in $((at_most - shared)))" = none ]; then
    echo none
  elif [ "$(writes_in $((at_least - most_shared)))" = none ]; then
    echo possible
  elif [ "$id" = "$other_id" ] && [ "$other_at_least" != "$other_at_most" ]; then
    echo certain # the upper bound has allowed for pings
  elif may_differ_only_by_pings $((at_least - most_shared)); then
    echo possible
  else
    echo certain
  fi
)

# compare_data FIRST SECOND
compare_data() {
  case $(own_writes "$1" "$2"):$(own_writes "$2" "$1") in
    *:none) echo contains ;;
    none:*) echo is-contained ;;
    certain:certain) echo diverged ;;
    *) echo unknown ;;
  esac
}

have_common_history() (read_positions "$1" "$2")

# is_further CHALLENGER INCUMBENT
is_further() (
  case $(compare_data "$2" "$1") in
    contains) return 1 ;;
    is-contained) return 0 ;;
  esac
  read_positions "$1" "$2" || return
  [ "$id" = "$other_id" ] || [ "$previous" = "$other_id" ] || return
  ahead=$((at_least - shared))
  # An hour of pings.
  [ "$ahead" -gt 50400 ] || { [ "$ahead" -gt 0 ] && ! may_differ_only_by_pings "$ahead"; }
)

