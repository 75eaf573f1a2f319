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

/// <summary>Where the node serves HTTP (<c>failover.http</c>) and Redis clients (<c>failover.redis</c>).</summary>
internal sealed class HttpAddress
{
    private readonly NodeSettings _settings;
    private readonly InterfacePath _path;
    private readonly OwnListener _own;

    /// <summary>The host application's URLs, for example from <c>--urls</c>.</summary>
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
        // The same error as Redis sends.
        _redisClients = new ConnectionLimit(max, "Redis", "-ERR max number of clients reached\r\n", log);
    }

    /// <summary>Null if HTTP does not use TLS.</summary>
    public CertificateFile? Certificate { get; }

    /// <summary>The URL advertised to peers. It has the bound port, even if port 0 was configured.</summary>
    /// <remarks>ASP.NET Core's test server binds no port.</remarks>
    public Uri Url =>
        new UriBuilder(
            Certificate is null ? "http" : "https",
            _settings.Http.AnnouncedHost,
            _listening?.IPEndPoint!.Port ?? _settings.Http.Port,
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
        // With port 0, share the application's listener if it has one.
        if (http.Port > 0 || _listening is null)
            server.Listen(ListenHost.Resolve("http", http.Host), http.Port, listening =>
            {
                _listening = _own.Options = listening;
                if (Certificate is not null)
                    Secure(listening);
                listening.Use(_httpClients.Guard);
            });
        // `failover pbm HOST:PORT` connects here. With node.conf, so do CLI commands on the node's own machine.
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
                // Resolved at the first connection, because it depends on the server itself.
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

    /// <summary>Whether a listener on the other host also covers this one.</summary>
    private static bool IsSameHost(string host, string other) => host == other || NodeSettings.IsAny(other);

    /// <summary>Binds an application URL as Kestrel would. Kestrel ignores these URLs once any endpoint is added in code.</summary>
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

    /// <summary>Whether the endpoint's connections run on the event loop that executes their requests.</summary>
    public bool IsOnLoop(EndPoint endpoint) => endpoint == _listeningToRedis?.EndPoint;

    /// <returns>Null for a port that the host application has added.</returns>
    public ConnectionLimit? LimitOf(EndPoint endpoint) =>
        endpoint == _listening?.EndPoint ? _httpClients
        : endpoint == _listeningToRedis?.EndPoint ? _redisClients
        : null;

    /// <summary>A raw 503 response, which is sent without parsing the request.</summary>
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

    /// <summary>Reads the certificate for each connection, so that a renewal takes effect.</summary>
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
