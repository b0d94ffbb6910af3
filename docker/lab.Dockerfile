# The image of the lab command: docker run faultlab/lab run multi-master. Run folders are saved in /work.
# "make package" writes dist/THIRD_PARTY_NOTICES and then builds this image.
FROM scratch
COPY lab /lab
COPY LICENSE dist/THIRD_PARTY_NOTICES /usr/share/doc/lab/
WORKDIR /work
ENV TMPDIR=/work
ENTRYPOINT ["/lab"]
