#!/bin/sh
# Builds the server, which the image copies. It needs a C compiler.
CGO_ENABLED=1 CGO_CFLAGS=-O1 go build -trimpath -buildvcs=false -tags netgo,sqlite_omit_load_extension \
	-ldflags '-extldflags -static' -o server .
