using Akka.Actor;

namespace Failover.Transport.Peers;

/// <summary>Lets a node read the TLS settings and the alarms of its transport, which Akka.NET creates.</summary>
internal sealed class TransportAlarms : IExtension
{
    /// <summary>Null without TLS between nodes.</summary>
    public PeerTls? Tls { get; set; }

    public PeerProblems? Peers { get; set; }

    public IEnumerable<string> Current => new[] { Tls?.Certificate.Problem, Peers?.Alarm }.OfType<string>();

    public static TransportAlarms Of(ActorSystem system) => system.WithExtension<TransportAlarms, Provider>();

    private sealed class Provider : ExtensionIdProvider<TransportAlarms>
    {
        public override TransportAlarms CreateExtension(ExtendedActorSystem system) => new();
    }
}
