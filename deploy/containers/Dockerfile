# The node's program on Microsoft's runtime image. From the repository's directory:
#   docker build -f deploy/containers/Dockerfile -t failover-node:0.3.0 .
FROM mcr.microsoft.com/dotnet/sdk:10.0 AS build
WORKDIR /source
COPY . .
RUN dotnet publish src/Node -c Release -o /opt/failover

FROM mcr.microsoft.com/dotnet/aspnet:10.0
COPY --from=build /opt/failover /opt/failover
COPY hocon/node.conf /etc/failover/node.conf
# A volume for this directory gets the directory's owner.
RUN mkdir /var/lib/failover && chown $APP_UID /var/lib/failover
VOLUME /var/lib/failover
USER $APP_UID
EXPOSE 8080 6380 4053 4054
# 16 MiB between two collections of garbage: seldom enough for steady answers, and each is short with many keys, too.
ENV DOTNET_GCgen0size=0x1000000
# Process 1 gets SIGTERM: the node hands its primaries over before it ends.
ENTRYPOINT ["/opt/failover/Failover.Node", "--config", "/etc/failover/node.conf"]
