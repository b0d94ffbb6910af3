# PostgreSQL with its schema. The build runs initdb, so that no test run has to repeat it.
ARG POSTGRES_IMAGE=postgres:15
FROM $POSTGRES_IMAGE
ENV PGDATA=/data
RUN ln -sf /usr/lib/postgresql/*/bin/* /usr/local/bin && install -d -o postgres -g postgres -m 700 /data
COPY --chown=postgres schema.sql settings.conf /
USER postgres
RUN initdb --auth=trust --no-locale --wal-segsize=1 \
 && cat /settings.conf >> /data/postgresql.conf \
 && echo "host all all all trust" >> /data/pg_hba.conf \
 && postgres --single -j -c exit_on_error=on postgres < /schema.sql
STOPSIGNAL SIGINT
ENTRYPOINT ["postgres"]
