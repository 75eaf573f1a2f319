using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Failover.Client;

namespace Failover.AkkaLease;

/// <summary>The clients of one actor system. Sharding asks for a lease for each shard, and all go to the same formation.</summary>
internal sealed class LeaseClients : IExtension
{
    private readonly Dictionary<string, FailoverClient> _clients = [];
    private readonly ConcurrentDictionary<Task, bool> _releases = new();
    private readonly Lock _lock = new();

    private LeaseClients(ActorSystem system) =>
        system.RegisterOnTermination(() =>
        {
            // A shard releases its lease as it stops, without waiting, and the process may exit right after this callback.
            Task.WhenAll(_releases.Keys)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing)
                .GetAwaiter()
                .GetResult();
            lock (_lock)
                _clients.Values.ToList().ForEach(client => client.Dispose());
        });

    private sealed class Provider : ExtensionIdProvider<LeaseClients>
    {
        public override LeaseClients CreateExtension(ExtendedActorSystem system) => new(system);
    }

    public static LeaseClients Of(ActorSystem system) => system.WithExtension<LeaseClients, Provider>();

    /// <summary>Delays the termination of the actor system until the release has completed or timed out.</summary>
    public async Task KeepOpenFor(Task release)
    {
        _releases[release] = true;
        try
        {
            await release.ConfigureAwait(false);
        }
        finally
        {
            _releases.TryRemove(release, out _);
        }
    }

    public FailoverClient For(LeaseSettings settings)
    {
        var config = settings.LeaseConfig;
        var nodes = config.GetStringList("nodes");
        if (nodes.Count == 0)
            throw new ConfigurationException(
                "a lease with the class FailoverLease needs nodes = [\"http://HOST:8080\", …]: the addresses of the formation"
            );
        var token = config.GetString("token", "");
        // The lease's own timeout must be the one that ends an operation.
        var timeout = TimeSpan.FromSeconds(Math.Max(10, settings.TimeoutSettings.OperationTimeout.TotalSeconds + 1));
        lock (_lock)
        {
            var key = string.Join(' ', [token, $"{timeout}", .. nodes]);
            if (!_clients.TryGetValue(key, out var client))
                _clients[key] = client = new FailoverClient(
                    new FailoverClientOptions
                    {
                        Nodes = [.. nodes],
                        Token = token.Length > 0 ? token : null,
                        Timeout = timeout,
                    }
                );
            return client;
        }
    }
}
