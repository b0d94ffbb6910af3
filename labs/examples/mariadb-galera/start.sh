#!/bin/sh
# Starts a node. The first start of the node with $FIRST creates the cluster. After a crash, a node starts at the position
# that InnoDB recovers, as it does under MariaDB's systemd unit. Galera restores the cluster when all nodes are back.
set -eu
defaults=--defaults-file=/etc/galera.cnf

if [ -d /var/lib/mysql/mysql ]; then
	position=$(sh /position.sh)
	echo "recovered position: $position"
	set -- "$@" ${position:+"--wsrep-start-position=$position"}
	if [ -f /var/lib/mysql/bootstrap ]; then # an operator has chosen this node to start the cluster again
		rm /var/lib/mysql/bootstrap
		sed -i 's/^safe_to_bootstrap: 0/safe_to_bootstrap: 1/' /var/lib/mysql/grastate.dat
		set -- "$@" --wsrep-new-cluster
	fi
elif [ "${FIRST:-}" ]; then
	mariadb-install-db $defaults --skip-test-db >/dev/null
	printf '%s;\n' 'CREATE DATABASE lab' 'CREATE USER lab' 'GRANT ALL ON lab.* TO lab' >/tmp/init.sql
	set -- "$@" --wsrep-new-cluster --init-file=/tmp/init.sql
fi
exec mariadbd $defaults --wsrep-node-address="$(hostname -i)" "$@"
