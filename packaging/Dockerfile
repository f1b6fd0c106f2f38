# Coney in place of RabbitMQ's image: the same variables, files, volume and ports.
#
#   docker build -t coney -f packaging/Dockerfile .
#   docker run -p 5672:5672 -p 15672:15672 -e RABBITMQ_DEFAULT_USER=me -e RABBITMQ_DEFAULT_PASS=secret coney
#
# That compiles the broker. With --build-arg PACKAGE=prebuilt, it takes the package of `./dev package` instead.
ARG BASE=debian:bookworm-slim
ARG MICROMAMBA=mambaorg/micromamba:latest

FROM $MICROMAMBA AS micromamba

FROM $BASE AS package
ARG PACKAGE=compiled
# With this program, ./dev takes the compiler and the other tools from conda-forge.
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY . /source
WORKDIR /source
RUN case $PACKAGE in \
      compiled) ./dev package --plain ;; \
      prebuilt) ;; \
      *) echo "PACKAGE must be compiled or prebuilt" >&2 && false ;; \
    esac && \
    mkdir /package && cp build/release/coney_*.deb packaging/image-setup packaging/docker-entrypoint.sh /package

FROM $BASE
RUN --mount=type=bind,from=package,source=/package,target=/package \
    /package/image-setup /package/coney_*.deb

# RabbitMQ's places: /etc/rabbitmq/rabbitmq.conf, conf.d/*.conf beside it, and the volume.
ENV RABBITMQ_CONFIG_FILE=/etc/rabbitmq \
    RABBITMQ_CONFIG_FILES=/etc/rabbitmq/conf.d \
    RABBITMQ_ENABLED_PLUGINS_FILE=/etc/rabbitmq/enabled_plugins \
    CONEY_VOLUME=/var/lib/rabbitmq \
    HOME=/var/lib/rabbitmq
VOLUME /var/lib/rabbitmq
EXPOSE 5671 5672 15671 15672 15691 15692 25672
# MQTT, STOMP, Web STOMP and Web MQTT, each without and with TLS. They open only if they are enabled.
EXPOSE 1883 8883 61613 61614 15674 15673 15675 15676
# The same holds for the stream protocol.
EXPOSE 5552 5551
ENTRYPOINT ["docker-entrypoint.sh"]
CMD ["rabbitmq-server"]
