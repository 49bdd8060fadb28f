#!/bin/sh
# Stands before `tofu` and `terraform` in local commands, and chooses the deployment by the directory.
# shellcheck disable=SC3013 # every shell has `-ef`

# KITCHEN_DEPLOYMENTS has these words: the command's suite; TF_WORKSPACE as the kitchen has set it, and as
# it was before; the same for TF_DATA_DIR; and for each member its suite, module, workspace and data directory.
choose_deployment() {
  own_suite=${KITCHEN_SUITE:-$1} set_workspace=$2 workspace=$3 set_data=$4 data=$5
  shift 5
  found=other-module suites=
  while [ $# -ge 4 ]; do
    if [ "$2" -ef "$directory" ]; then
      if [ "$found" = other-module ] || [ "$1" = "$own_suite" ]; then
        found=none
      fi
      if [ -n "$3" ]; then
        if [ "$found" = none ]; then
          found=one
        elif [ "$3" != "$member_workspace" ]; then
          found=several
        fi
        member_workspace=$3 member_data=$4 suites="$suites $1"
      fi
      [ "$1" != "$own_suite" ] || break
    fi
    shift 4
  done
  [ "$found" != one ] || workspace=$member_workspace data=${member_data:-$data}
}

# Prints shell code for the call. It runs in a subshell, so that its variables replace none of the caller's.
plan_call() {
  directory=. has_chdir=
  case $1 in -chdir=*) directory=${1#-chdir=} has_chdir=1 && shift ;; esac
  eval "choose_deployment ${KITCHEN_DEPLOYMENTS:-"'' '' '' '' ''"}"
  # A value that the command has set itself stays.
  if [ -n "$TF_WORKSPACE" ] && [ "$TF_WORKSPACE" != "$set_workspace" ]; then
    workspace=$TF_WORKSPACE found=chosen
  fi
  [ "${TF_DATA_DIR:-$set_data}" = "$set_data" ] || data=$TF_DATA_DIR
  ! is_stateless "$@" || found=stateless
  case $found:$1 in
  # The tool refuses this while TF_WORKSPACE is set.
  one:workspace) [ "$2 $3" != "select $workspace" ] || echo exit 0 ;;
  one:* | chosen:* | other-module:* | stateless:*) ;;
  # `kitchen test` runs the hooks of `destroy` before the instance exists. They find no state.
  none:output | none:show | none:state)
    workspace='' data=''
    [ -z "$has_chdir" ] || echo shift
    printf 'cd %s || exit\n' "$(quote "${0%/*}/empty")"
    ;;
  none:*) refuse "$1" "the instance has no workspace at this time. For another one, set TF_WORKSPACE." ;;
  several:*) refuse "$1" "several members have this module. Set KITCHEN_SUITE to one of:$suites." ;;
  esac
  print_variable TF_WORKSPACE "$workspace"
  print_variable TF_DATA_DIR "$data"
  print_variable PATH "$(print_other_directories)"
}

is_stateless() {
  case $1:$2 in
  :* | -* | *:-help | workspace:list) ;;
  fmt:* | get:* | graph:* | init:* | login:* | logout:* | metadata:* | modules:*) ;;
  providers:* | test:* | validate:* | version:*) ;;
  *) false ;;
  esac
}

refuse() {
  printf 'kitchen: not running %s %s: %s\n' "${0##*/}" "$1" "$2" >&2
  echo exit 1
}

print_other_directories() {
  set -f
  IFS=: separator=
  for entry in $PATH; do
    [ "$entry" -ef "${0%/*}" ] || { printf %s "$separator$entry" && separator=:; }
  done
}

print_variable() {
  if [ -n "$2" ]; then printf 'export %s=%s\n' "$1" "$(quote "$2")"; else echo "unset $1"; fi
}

quote() {
  printf "'%s'" "$(printf %s "$1" | sed "s/'/'\\\\''/g")"
}

eval "$(plan_call "$@")"
exec "${0##*/}" "$@"
