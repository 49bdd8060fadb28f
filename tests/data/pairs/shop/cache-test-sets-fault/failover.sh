#!/bin/sh
set -eu
step() { "$KITCHEN_PROGRAM" step "$KITCHEN_CLUSTER" "$1"; }
get() { curl -fsS -m 5 "http://$KITCHEN_CACHE_PORT_8080/$1"; }
get old
step 'kill origin'
get old
step 'start origin'
step '{step: wait cache, http: ":8080/new", timeout: 5s}'
