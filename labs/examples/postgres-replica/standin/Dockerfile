# PostgreSQL from Debian's packages, with the paths and variables of the public image.
FROM faultlab/postgres-packages
ENV PGDATA=/var/lib/postgresql/data
COPY entrypoint.sh /usr/local/bin/docker-entrypoint.sh
RUN chmod 755 /usr/local/bin/docker-entrypoint.sh \
 && version=$(ls /usr/lib/postgresql | sort -n | tail -1) \
 && ln -s /usr/lib/postgresql/$version/bin/* /usr/local/bin \
 && echo "listen_addresses = '*'" >> /usr/share/postgresql/$version/postgresql.conf.sample \
 && mkdir /docker-entrypoint-initdb.d \
 && install -d -o postgres -g postgres -m 1777 /var/lib/postgresql $PGDATA /var/run/postgresql
VOLUME /var/lib/postgresql/data
EXPOSE 5432
STOPSIGNAL SIGINT
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["postgres"]
