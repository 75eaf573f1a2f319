using System.Net;
using Akka.Actor;
using Failover.Core.Voting;
using Failover.Node.Membership;

namespace Failover.Node.Hosting;

/// <summary>Announces this node's start and shutdown to its peers.</summary>
internal sealed partial class NodeActors
{
    /// <summary>Makes this node discoverable. A peer's admission is published only once, so all actors must have subscribed first.</summary>
    /// <param name="http">Where it serves HTTP.</param>
    public async Task Introduce(Uri http, CancellationToken cancellation)
    {
        var listening = Task.WhenAll(_listeners.Select(l => l.Ask<ActorIdentity>(new Identify(nameof(Introduce)))));
        var ready = await Task.WhenAny(listening, _system.WhenTerminated).WaitAsync(cancellation).ConfigureAwait(false);
        await ready.ConfigureAwait(false);
        _probe.Start();
        var self = new NodeInfo(
            _settings.Node,
            _disk.Incarnation,
            _settings.Roles,
            ((ExtendedActorSystem)_system).Provider.DefaultAddress.ToString(),
            http.ToString().TrimEnd('/'),
            _settings.AnnouncedProbeHost,
            _probe.Port,
            NodeVersion.Text
        )
        {
            Uid = Akka.Cluster.Cluster.Get(_system).SelfUniqueAddress.Uid,
            Redis = AnnouncedRedis().Url,
            HasSite = _settings.Site is not null,
        };
        var seeds = _settings.Seeds.Select(Address.Parse).ToArray();
        var setup = new DirectorySetup(
            self,
            _settings.Voters,
            _memory.Formation,
            _memory.Votes.State,
            seeds,
            _directory,
            _clock,
            _secrets,
            node => _peerStatuses.Peers.GetValueOrDefault(node),
            RestartWithIncarnation,
            new RememberedPeers(_disk.File("peers")),
            _board
        );
        var directory = StartCritical(Props.Create(() => new DirectoryActor(setup)), ActorNames.Directory);
        _secrets.Changed = () => directory.Tell(SecretsRead.Instance);
    }

    /// <summary>Clients verify the address that a Sentinel gives them, and a certificate cannot list the addresses of pods.</summary>
    private RedisSettings AnnouncedRedis() =>
        _settings.Redis is { Tls: true } redis
        && _httpCertificate?.Shown.TargetCertificate is { } certificate
        && _settings.Config.GetString("akka.remote.dot-netty.tcp.public-hostname") is { } name
        && Uri.CheckHostName(name) == UriHostNameType.Dns
        && IPAddress.TryParse(redis.AnnouncedHost, out _)
        && !certificate.MatchesHostname(redis.AnnouncedHost)
        && certificate.MatchesHostname(name)
            ? redis with
            {
                AnnouncedHost = name,
            }
            : _settings.Redis;

    /// <summary>Peers know a higher incarnation and ignore this process, so restart above it.</summary>
    private void RestartWithIncarnation(Incarnation known)
    {
        LogOutgrown(known);
        _disk.Outgrow(known);
        _ = CoordinatedShutdown.Get(_system).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
    }

    /// <summary>Records for the peers, and for this node's next run, that the shutdown was requested.</summary>
    public void NoteStop()
    {
        _board.IsStopping = true;
        _voter.Tell(VoterInput.ReplicaChanged.Instance);
        _disk.NoteStop();
    }
}
