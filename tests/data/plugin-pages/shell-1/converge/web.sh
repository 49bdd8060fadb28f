#!/bin/sh
echo "$GREETING with $*"
