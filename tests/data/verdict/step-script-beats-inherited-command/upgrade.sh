#!/bin/sh
echo UPGRADE; exit 1
