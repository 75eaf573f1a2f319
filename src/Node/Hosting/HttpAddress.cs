using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Failover.Node.Http;
using Failover.Node.Redis;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;

namespace Failover.Node.Hosting;

/// <summary>Where the node serves HTTP (<c>failover.http</c>) and clients of Redis (<c>failover.redis</c>).</summary>
internal sealed class HttpAddress
{
    private readonly NodeSettings _settings;
    private readonly InterfacePath _path;
    private readonly OwnListener _own;

    /// <summary>Where the program around the node is told to serve, by <c>--urls</c> for example.</summary>
    private readonly string[] _urls;
    private readonly bool _isRedisSecure;
    private readonly ConnectionLimit _httpClients;
    private readonly ConnectionLimit _redisClients;
    private ListenOptions[] _nodeEndpoints = [];
    private ListenOptions? _listening;
    private ListenOptions? _listeningToRedis;

    /// <exception cref="SettingsException">The certificate cannot be used.</exception>
    public HttpAddress(
        NodeSettings settings,
        InterfacePath path,
        OwnListener own,
        IConfiguration configuration,
        TimeProvider time,
        ILogger<HttpAddress> log
    )
    {
        _urls = configuration[WebHostDefaults.ServerUrlsKey]?.Split(';', StringSplitOptions.RemoveEmptyEntries) ?? [];
        (_settings, _path, _own) = (settings, path, own);
        var failover = new SettingsReader(settings.Config, "failover");
        const string key = "http.certificate";
        if (failover.Text($"{key}.path") is { Length: > 0 } certificate)
            Certificate = new CertificateFile(
                new(
                    $"failover.{key}.path",
                    certificate,
                    failover.Text($"{key}.key-path"),
                    failover.Text($"{key}.password")
                ),
                time,
                log
            );
        _isRedisSecure = failover.Bool("redis.tls");
        if (_isRedisSecure && Certificate is null)
            throw new SettingsException($"failover.redis.tls is on, and failover.{key}.path is not set");
        var max = failover.Int("limits.connections", 0, 1_000_000);
        _httpClients = new ConnectionLimit(max, "HTTP", TooManyOverHttp(settings), log);
        // In Redis' own words.
        _redisClients = new ConnectionLimit(max, "Redis", "-ERR max number of clients reached\r\n", log);
    }

    /// <summary>Null if HTTP does not use TLS.</summary>
    public CertificateFile? Certificate { get; }

    /// <summary>The address for the other nodes; the port is the real one, also when a free one was asked for.</summary>
    public Uri Url =>
        new UriBuilder(
            Certificate is null ? "http" : "https",
            _settings.Http.AnnouncedHost,
            _listening!.IPEndPoint!.Port,
            _path.Value
        ).Uri;

    /// <exception cref="SettingsException">The host is not known.</exception>
    public void Listen(KestrelServerOptions server)
    {
        var (http, redis) = (_settings.Http, _settings.Redis);
        server.AddServerHeader = false;
        // Clients encode such a token in different ways, and the server would refuse all but UTF-8.
        if (!Ascii.IsValid(http.AuthToken))
        {
            var others = server.RequestHeaderEncodingSelector;
            server.RequestHeaderEncodingSelector = name =>
                name.Equals("Authorization", StringComparison.OrdinalIgnoreCase) ? Encoding.Latin1 : others(name);
        }

        // A key may be all percent escapes, and may have been stored under a higher limit.
        var maxLine = Math.Max(
            http.KeyBytes * 3 + 1024,
            Math.Min(64 << 10, server.Limits.MaxRequestBufferSize ?? long.MaxValue)
        );
        server.Limits.MaxRequestLineSize = Math.Max(server.Limits.MaxRequestLineSize, (int)maxLine);
        foreach (var url in _urls.Select(BindingAddress.Parse).Where(url => url.Port != http.Port))
            ListenFor(server, url);
        var earlier = ApplicationPorts.EndpointsOf(server).Count;
        // Any free port is as good as one of the program's own.
        if (http.Port > 0 || _listening is null)
            server.Listen(ListenHost.Resolve("http", http.Host), http.Port, listening =>
            {
                _listening = _own.Options = listening;
                if (Certificate is not null)
                    Secure(listening);
                listening.Use(_httpClients.Guard);
            });
        // `failover pbm HOST:PORT` connects here, and with node.conf the commands on the node's own machine.
        if (_settings.PbmPort > 0 && !(_settings.PbmPort == http.Port && IsSameHost(_settings.PbmHost, http.Host)))
            server.Listen(ListenHost.Resolve("pbm", _settings.PbmHost), _settings.PbmPort, listening =>
            {
                if (Certificate is not null)
                    Secure(listening);
                listening.Use(_httpClients.Guard);
            });
        if (redis.Port > 0)
            server.Listen(ListenHost.Resolve("redis", redis.Host), redis.Port, listening =>
            {
                _listeningToRedis = listening;
                if (_isRedisSecure)
                    listening.Use(SecureOnLoop);
                listening.Use(_redisClients.Guard);
                // Made with the first connection: the server itself is a part of what it needs.
                listening.Run(client =>
                    server.ApplicationServices.GetRequiredService<RedisConnections>().Serve(client)
                );
            });
        _nodeEndpoints = [.. ApplicationPorts.EndpointsOf(server).Skip(earlier)];
    }

    /// <summary>For the <see cref="LoadingListener"/>: only the HTTP port.</summary>
    public void ListenWhileLoading(KestrelServerOptions server)
    {
        server.AddServerHeader = false;
        server.Listen(ListenHost.Resolve("http", _settings.Http.Host), _settings.Http.Port, listening =>
        {
            if (Certificate is not null)
                Secure(listening);
        });
    }

    /// <summary>Must run after all other configuration of the server, because the application's own endpoints take precedence.</summary>
    public void ListenOnApplicationPorts(KestrelServerOptions server) =>
        ApplicationPorts.Listen(server, _nodeEndpoints);

    /// <summary>Whether a server at the other host answers at this one, too.</summary>
    private static bool IsSameHost(string host, string other) => host == other || NodeSettings.IsAny(other);

    /// <summary>As the server itself does with them. It looks at none of them once it is told to listen anywhere else.</summary>
    private void ListenFor(KestrelServerOptions server, BindingAddress url)
    {
        void Configure(ListenOptions listening)
        {
            if (url.Scheme == Uri.UriSchemeHttps)
                listening.UseHttps();
            else
                _listening ??= listening;
        }

        if (url.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase))
            server.ListenLocalhost(url.Port, Configure);
        else if (IPAddress.TryParse(url.Host, out var address))
            server.Listen(address, url.Port, Configure);
        else
            server.ListenAnyIP(url.Port, Configure);
    }

    /// <summary>Whether clients are connected on the thread that carries their requests out.</summary>
    public bool IsOnLoop(EndPoint endpoint) => endpoint == _listeningToRedis?.EndPoint;

    /// <returns>Null for a port that the program around the node has added.</returns>
    public ConnectionLimit? LimitOf(EndPoint endpoint) =>
        endpoint == _listening?.EndPoint ? _httpClients
        : endpoint == _listeningToRedis?.EndPoint ? _redisClients
        : null;

    /// <summary>An answer without a request: the server behind it is not asked.</summary>
    private static string TooManyOverHttp(NodeSettings settings)
    {
        var body =
            $$"""{"title":"Service Unavailable","status":503,"detail":"too many clients are connected to {{settings.Node}}; try another node","reason":"too-many-connections"}""";
        return $"HTTP/1.1 503 Service Unavailable\r\nContent-Type: application/problem+json\r\nContent-Length: {Encoding.UTF8.GetByteCount(body)}\r\nRetry-After: 1\r\nConnection: close\r\n\r\n{body}";
    }

    private ConnectionDelegate SecureOnLoop(ConnectionDelegate next) =>
        async client =>
        {
            var stopping = client.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>();
            var options = new SslServerAuthenticationOptions { ServerCertificateContext = Certificate!.Shown };
            if (await ((LoopClient)client).TrySecure(options, stopping.ConnectionClosedRequested))
                await next(client);
        };

    /// <summary>Each connection is shown the certificate that the file has by then.</summary>
    private void Secure(ListenOptions listening) =>
        listening.UseHttps(
            new TlsHandshakeCallbackOptions
            {
                OnConnection = _ =>
                    ValueTask.FromResult(
                        new SslServerAuthenticationOptions { ServerCertificateContext = Certificate!.Shown }
                    ),
            }
        );
}
