using System.Runtime.InteropServices;

namespace Failover.Formation;

/// <summary>TLS on every port of a local formation, and a cluster secret.</summary>
/// <remarks>
/// This process and its children trust the CA through OpenSSL's <c>SSL_CERT_FILE</c>, so clients need no options. Create one per
/// process, before its first TLS connection. It is not for test assemblies, whose tests share a process.
/// </remarks>
public sealed partial class FormationTls : IDisposable
{
    private const string TrustVariable = "SSL_CERT_FILE";

    private readonly TestCertificates _certificates = new();

    public FormationTls()
    {
        Folder = _certificates.Secret();
        // .NET keeps its own copy of the environment, which child processes get and OpenSSL does not see.
        Environment.SetEnvironmentVariable(TrustVariable, _certificates.AuthorityFile);
        if (SetNativeVariable(TrustVariable, _certificates.AuthorityFile, overwrite: 1) != 0)
            throw new InvalidOperationException($"{TrustVariable} cannot be set");
        Current = this;
    }

    /// <summary>While there is one, the Redis workloads connect with TLS.</summary>
    public static FormationTls? Current { get; private set; }

    /// <summary>Contains <c>tls.crt</c>, <c>tls.key</c> and <c>ca.crt</c>.</summary>
    public string Folder { get; }

    public string[] UpOptions => [.. Settings.SelectMany(setting => new[] { "--set", setting })];

    private string[] Settings =>
        [
            "failover.secret=0123456789abcdef0123",
            $"failover.http.certificate.path={Folder}",
            "failover.redis.tls=on",
            "akka.remote.dot-netty.tcp.enable-ssl=on",
            $"akka.remote.dot-netty.tcp.ssl.certificate.path={Folder}",
        ];

    public void Dispose()
    {
        Current = null;
        _certificates.Dispose();
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetNativeVariable(string name, string value, int overwrite);
}
