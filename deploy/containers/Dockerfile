# The node and the `failover` command on Microsoft's runtime image. Build it from the repository root:
#   docker build -f deploy/containers/Dockerfile -t failover-node:0.5.0 .
FROM mcr.microsoft.com/dotnet/sdk:11.0 AS build
WORKDIR /source
COPY . .
RUN dotnet publish src/Client -c Release -o /opt/failover

FROM mcr.microsoft.com/dotnet/aspnet:11.0
COPY --from=build /opt/failover /opt/failover
ENV PATH=/opt/failover:$PATH
# It has no credentials: mount a directory from `failover init` at /etc/failover, or pass them as settings.
COPY hocon/node.conf /etc/failover/node.conf
# A new volume inherits this directory's owner.
RUN mkdir /var/lib/failover && chown $APP_UID /var/lib/failover
VOLUME /var/lib/failover
USER $APP_UID
EXPOSE 8080 6380 4053 4054
# A 16 MiB generation 0 budget keeps garbage collections infrequent, and short even with many keys.
ENV DOTNET_GCgen0size=0x1000000
# Keep the JIT compiler's thread: the process aborts if it cannot be restarted.
ENV DOTNET_TC_BackgroundWorkerTimeoutMs=0xFFFFFFFF
# As PID 1, the node receives SIGTERM and hands over its primary roles before it exits.
ENTRYPOINT ["/opt/failover/Failover.Node", "--config", "/etc/failover/node.conf"]
