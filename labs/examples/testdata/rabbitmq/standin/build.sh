#!/bin/sh
# It needs: apt-get install rabbitmq-server python3-pika
set -eu
lab image --package rabbitmq-server --tag rabbitmq-packages
# Erlang searches the folders of all plugins for each module and each plugin, which takes most of a simulated start.
# The image therefore lacks the unused plugins, and has all modules in /beams, which compose.yaml puts first.
docker build --quiet --tag rabbitmq-standin - <<'END'
FROM rabbitmq-packages
RUN ln -s /usr/lib/rabbitmq/lib/*/plugins /plugins && cd /plugins && \
	find . -maxdepth 1 -name 'rabbitmq_*' ! -name 'rabbitmq_prelaunch-*' -exec rm -r {} + && \
	rm -rf accept-* amqp*_client-* base64url-* cow* eetcd-* gun-* jose-* prometheus-* quantile_estimator-*
RUN mkdir /beams && find /usr/lib/erlang/lib /plugins/ -name '*.beam' -exec ln -sft /beams {} +
ENV RABBITMQ_PLUGINS_DIR=/plugins
END
