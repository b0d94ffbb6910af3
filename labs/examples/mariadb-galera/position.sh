#!/bin/sh
# Prints the position that InnoDB recovers, as CLUSTER:SEQUENCE. The server must be down.

# A power loss just after a start or a shutdown can leave tc.log without a valid header. Every recovery then fails with
# "Bad magic header in tc log" until the file is deleted. No transaction is in progress at those times.
log=/var/lib/mysql/tc.log
printf '\376\043\005\164' | cmp --silent --bytes 4 - $log || rm -f $log

mariadbd --defaults-file=/etc/galera.cnf --wsrep-recover 2>&1 | sed -n 's/.*WSREP: Recovered position: *//p'
