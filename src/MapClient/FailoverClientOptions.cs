using Failover.Node;

namespace Failover.Client;

/// <summary>Where the nodes are, and how to speak to them.</summary>
public sealed class FailoverClientOptions
{
    /// <summary>The addresses of all nodes, or of a load balancer in front of them. Any one live node is enough.</summary>
    /// <value>Such as <c>http://10.0.0.1:8080</c>, with the path below which a program serves its node, if there is one.</value>
    public IReadOnlyList<string> Nodes { get; init; } = [];

    /// <summary>The nodes' <c>failover.http.auth-token</c>, if they have one.</summary>
    public string? Token { get; init; }

    /// <summary>How long a request may take in all, retries included.</summary>
    /// <value>Default 10 s. A failover takes less than one; a shorter time than that makes requests fail during it.</value>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>The beginning of the distributed cache's keys. Programs that share a formation and not their cache need one each.</summary>
    public string CachePrefix { get; init; } = "cache:";

    /// <summary>Sends the requests: for certificates of your own, for example. It is disposed with the client.</summary>
    public HttpMessageHandler? Handler { get; init; }

    /// <summary>Whether requests go straight to each key's primary, at the address that <see cref="Nodes"/> announce for it.</summary>
    /// <value>Default true. Unreachable addresses cost no time. Turn it off if every request must pass through a gateway.</value>
    public bool RouteByKey { get; init; } = true;

    /// <summary>Replaces the default conversion of values. Locks, the cache, strings and byte arrays do not use it.</summary>
    public System.Text.Json.JsonSerializerOptions? JsonOptions { get; init; }

    /// <summary>How long one node may stay silent before the next is tried; doubles with each round. Longer than a failover takes.</summary>
    internal TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Whether a formation that nobody can reach may come back in time. Otherwise that is told at once.</summary>
    internal bool AwaitsNodes { get; init; } = true;

    /// <summary>The exception for a request that nobody has answered.</summary>
    internal Func<string, Exception> Failure { get; init; } = message => new MapException("no-primary", message);
}
