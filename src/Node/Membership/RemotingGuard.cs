using Akka.Actor;
using Akka.Event;
using Failover.Core.Consensus;
using Failover.Core.Membership;

namespace Failover.Node.Membership;

/// <summary>Decides whether connections on the remoting port must prove the formation's secret.</summary>
/// <remarks>
/// They must once all members have a secret and the level is <see cref="ProtocolLevel.SafeDefaults"/>; older releases cannot answer a
/// challenge. A file records this, because the port opens before the register is read, and only voters store the register.
/// A node without a formation cannot know the level. It requires the proof, unless mutual TLS closes the port or it is insecure.
/// Thread-safe.
/// </remarks>
internal sealed class RemotingGuard : IDisposable
{
    private const string MarkerFile = "authenticated";

    private readonly NodeSettings _settings;
    private readonly SecretSource _secrets;
    private readonly Lock _gate = new();
    private DurableFile? _marker;
    private bool _isRecorded;

    /// <summary>An application that injects the actor system starts it before <see cref="Restore"/>.</summary>
    private bool _isRequired = true;

    /// <exception cref="SettingsException">The secret cannot be used.</exception>
    public RemotingGuard(NodeSettings settings)
    {
        _settings = settings;
        // NodeActors reports an unusable file.
        _secrets = new(new SettingsReader(settings.Config, "failover"), TimeProvider.System, _ => { });
        _secrets.Changed = Publish;
        Publish();
    }

    public PeerAuthentication Authentication { get; } = new();

    /// <summary>Applies the state recorded in the data directory.</summary>
    public void Restore(NodeDirectory disk)
    {
        lock (_gate)
        {
            _marker = disk.File(MarkerFile);
            _isRecorded = File.Exists(_marker.Path);
            var isNew = !File.Exists(disk.File("formation").Path);
            _isRequired = _isRecorded || (isNew && !_settings.IsInsecure && !NetworkExposure.HasMutualTls(_settings));
            Publish();
        }
    }

    /// <summary>Follows the register. Call it before the voter starts.</summary>
    public void Follow(ActorSystem system) =>
        system.EventStream.Subscribe(
            system.ActorOf(Props.Create(() => new Follower(this)), "remoting-guard"),
            typeof(StateLearned)
        );

    /// <exception cref="StorageException">The decision is in effect, but was not recorded.</exception>
    public void Learn(FormationState state)
    {
        lock (_gate)
        {
            if (_isRecorded)
                return;
            _isRequired = state.IsSigned && state.Level >= ProtocolLevel.SafeDefaults;
            Publish();
            if (!_isRequired)
                return;
            _marker!.Save([1]);
            _isRecorded = true;
        }
    }

    public void Dispose() => _secrets.Dispose();

    private void Publish()
    {
        lock (_gate)
            Authentication.Update(_secrets.Current, _isRequired);
    }

    private sealed class Follower : ReceiveActor
    {
        public Follower(RemotingGuard guard) =>
            Receive<StateLearned>(learned =>
            {
                try
                {
                    guard.Learn(learned.State);
                }
                catch (StorageException failed)
                {
                    Context.GetLogger().Warning("cannot record that peers must authenticate: {0}", failed.Message);
                }
            });
    }
}
