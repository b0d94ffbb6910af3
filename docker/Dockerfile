FROM scratch
# docker-compose 1 passes an empty value if the variable is not set, which would replace a default here.
ARG LAB_PROGRAM
COPY ${LAB_PROGRAM:-lab} /lab
ENTRYPOINT ["/lab"]
