#!/bin/sh
echo 'host replication all samenet trust' >>"$PGDATA/pg_hba.conf"
