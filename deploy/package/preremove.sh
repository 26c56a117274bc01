#!/bin/sh
# Stops the node and the worker before their binary is removed. The argument is "remove" in a deb, and 0 in an rpm.
case $1 in
remove | 0) [ ! -d /run/systemd/system ] || systemctl disable --now floeberg.service floeberg-worker.service floeberg-proxy.path floeberg-proxy.service ;;
esac
