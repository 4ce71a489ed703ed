# TDnode as an image. From the top of the checkout: docker build -f docker/Dockerfile -t tdnode .
#
# The first stage builds the package and installs it into a folder with scripts/install.sh. The second stage is that folder on a
# slim Node.js base, without sources or build tools. It runs as user taos (999).

FROM node:26-bookworm-slim AS build
WORKDIR /src
COPY . .
# Not `npm ci`: it refuses a lockfile that lacks the development tools' binaries for other platforms.
RUN npm install --no-audit --no-fund \
 && scripts/install.sh -y --destdir /image

FROM node:26-bookworm-slim
RUN groupadd --system --gid 999 taos \
 && useradd --system --uid 999 --gid taos --home-dir /var/lib/taos --shell /usr/sbin/nologin taos \
 && install -d -o taos -g taos /var/lib/taos /var/log/taos /etc/taos
COPY --from=build /image/usr/local/taos /usr/local/taos
# `docker exec … taos` goes through the entrypoint too, so that it gets the container's port and TLS settings.
RUN for tool in taos taosdemo taosdump; do ln -s /usr/local/taos/bin/entrypoint.sh /usr/local/sbin/$tool; done
ENV PATH=$PATH:/usr/local/taos/bin NODE_ENV=production
# By number, so that Kubernetes can check runAsNonRoot.
USER 999:999
# shell and cluster, replication, REST, arbitrator
EXPOSE 6030 6040 6041 6042
VOLUME ["/var/lib/taos", "/var/log/taos"]
# `ready`, so that a dnode outside its cluster is not called healthy.
HEALTHCHECK --interval=10s --timeout=5s --start-period=60s --retries=3 \
  CMD ["/usr/local/taos/bin/entrypoint.sh", "probe", "ready"]
STOPSIGNAL SIGTERM
ENTRYPOINT ["/usr/local/taos/bin/entrypoint.sh"]
CMD ["taosd"]
