using System.Security.Cryptography.X509Certificates;

namespace Failover.EndToEnd.Guide;

/// <summary>Certificates for a node on this machine, issued with OpenSSL as by an operator's own CA.</summary>
internal static class TlsGuide
{
    /// <summary>Creates <c>ca.crt</c>, and the directory <c>node-0</c> for a node at 127.0.0.1.</summary>
    public static Task Issue(string folder, string usages = "serverAuth,clientAuth") =>
        Shell(
            folder,
            $"""
            key='-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
            openssl req -x509 $key -subj '/CN=failover CA' -addext keyUsage=critical,keyCertSign -keyout ca.key -out ca.crt
            mkdir node-0
            cp ca.crt node-0
            printf '%s\n' subjectAltName=DNS:node-0,IP:127.0.0.1 extendedKeyUsage={usages} > extensions
            openssl req $key -subj /CN=node-0 -keyout node-0/tls.key |
                openssl x509 -req -CA ca.crt -CAkey ca.key -CAcreateserial -days 365 -extfile extensions -out node-0/tls.crt
            """
        );

    /// <returns>The output of the commands, all of which must succeed.</returns>
    public static async Task<string> Shell(string folder, string commands) =>
        (await CommandLine.Run("sh", ["-ec", $"cd {folder}\n{commands}"], MaxWait)).Succeeded().Output;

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
