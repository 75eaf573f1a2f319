using System.Diagnostics.CodeAnalysis;
using Akka.Actor;

namespace Failover.Transport.Peers;

/// <summary>Lets a node read the TLS settings and the alarms of its transport, which Akka.NET creates.</summary>
internal sealed class TransportState : IExtension
{
    /// <summary>Null without TLS between nodes.</summary>
    public PeerTls? Tls { get; set; }

    public PeerProblems? Peers { get; set; }

    public IEnumerable<string> Alarms => new[] { Tls?.Certificate.Problem, Peers?.Alarm }.OfType<string>();

    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(Provider))]
    public static TransportState Of(ActorSystem system) => system.WithExtension<TransportState, Provider>();

    private sealed class Provider : ExtensionIdProvider<TransportState>
    {
        public override TransportState CreateExtension(ExtendedActorSystem system) => new();
    }
}
