# The lab itself, to be run: docker run faultlab/lab run multi-master. Runs are kept in /work.
# make package builds it, after it has written the notices.
FROM scratch
COPY lab /lab
COPY LICENSE dist/THIRD_PARTY_NOTICES /usr/share/doc/lab/
WORKDIR /work
ENV TMPDIR=/work
ENTRYPOINT ["/lab"]
