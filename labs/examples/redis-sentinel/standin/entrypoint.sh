#!/bin/bash
# Runs redis-server as the user redis, who gets the working directory. Other commands run unchanged.
set -e
[[ $1 == -* || $1 == *.conf ]] && set -- redis-server "$@"
if [[ $1 == redis-server ]] && ((EUID == 0)); then
	chown -R redis .
	exec gosu redis "$@"
fi
exec "$@"
