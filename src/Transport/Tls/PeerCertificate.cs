using Akka.Actor;

namespace Failover.Transport.Tls;

/// <summary>Lets a node reach the certificate of its transport, which Akka.NET creates.</summary>
internal sealed class PeerCertificate : IExtension
{
    /// <summary>Null without TLS between nodes.</summary>
    public CertificateFile? File { get; set; }

    public static PeerCertificate Of(ActorSystem system) => system.WithExtension<PeerCertificate, Provider>();

    private sealed class Provider : ExtensionIdProvider<PeerCertificate>
    {
        public override PeerCertificate CreateExtension(ExtendedActorSystem system) => new();
    }
}
