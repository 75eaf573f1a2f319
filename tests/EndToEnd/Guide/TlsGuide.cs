using System.Security.Cryptography.X509Certificates;

namespace Failover.EndToEnd.Guide;

/// <summary>Certificates for a node on this machine, issued with the commands of docs/tls.md.</summary>
internal static class TlsGuide
{
    private const string BothUsages = "serverAuth,clientAuth";

    /// <summary>Creates <c>ca.crt</c>, and the directory <c>node-0</c> for a node at 127.0.0.1.</summary>
    public static Task Issue(string folder, string usages = BothUsages) =>
        Shell(
            folder,
            GuidePage
                .Section("tls.md", "Three machines")
                .Step("Issue the certificates")
                .Replace("10.0.0.10", "127.0.0.1", StringComparison.Ordinal)
                .Replace(BothUsages, usages, StringComparison.Ordinal)
        );

    /// <returns>The output of the commands, all of which must succeed.</returns>
    public static async Task<string> Shell(string folder, string commands) =>
        (await CommandLine.Run("sh", ["-ec", $"cd {folder}\n{commands}"], Patience)).Succeeded().Output;

    public static SocketsHttpHandler Trusting(string authority)
    {
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        policy.CustomTrustStore.ImportFromPemFile(authority);
        return new SocketsHttpHandler { SslOptions = { CertificateChainPolicy = policy } };
    }
}
