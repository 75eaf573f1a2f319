# The node and the `failover` command as native executables. Build it from the repository root:
#   docker build -f deploy/containers/Dockerfile -t failover-node:0.5.0 .
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
RUN apt-get update && apt-get install -y --no-install-recommends clang
WORKDIR /source
COPY . .
RUN build/native /opt/failover

FROM mcr.microsoft.com/dotnet/runtime-deps:11.0
COPY --from=build /opt/failover /opt/failover
ENV PATH=/opt/failover:$PATH
# It has no credentials: mount a directory from `failover init` at /etc/failover, or pass them as settings.
COPY hocon/node.conf /etc/failover/node.conf
# A new volume inherits this directory's owner.
RUN mkdir /var/lib/failover && chown $APP_UID /var/lib/failover
VOLUME /var/lib/failover
USER $APP_UID
EXPOSE 8080 6380 4053 4054
# As PID 1, the node receives SIGTERM and hands over its primary roles before it exits.
ENTRYPOINT ["/opt/failover/Failover.Node", "--config", "/etc/failover/node.conf"]
