using System.Net;
using System.Security.Cryptography;
using System.Text;
using Failover.Client.Api;
using Failover.Storage.Disk;

namespace Failover.Client.Setup;

/// <param name="Address">Null if the node needs only a certificate, as on Kubernetes.</param>
internal sealed record NodeAddress(string Name, IPAddress? Address);

/// <summary>
/// The operator's copy of a formation's credentials. Each node has a subdirectory with the contents of its
/// <c>/etc/failover</c>, which excludes the CA's key.
/// </summary>
/// <param name="hosts">Additional names for every certificate, such as a load balancer's.</param>
internal sealed class CredentialsDirectory(string path, IReadOnlyList<string> hosts, DateTimeOffset now)
{
    /// <exception cref="CommandException">One of the files exists. Nothing was written.</exception>
    public void Create(IReadOnlyList<NodeAddress> nodes)
    {
        var authority = CertificateAuthority.Create(now);
        Dictionary<string, string> shared = new()
        {
            ["ca.crt"] = authority.Certificate,
            ["ca.key"] = authority.Key,
            ["secret"] = $"{NewSecret()}\n",
            ["tokens"] = $"ops admin {NewSecret()}\napp write {NewSecret()}\nreader read {NewSecret()}\n",
            ["node.conf"] = NodeConf.For([.. nodes.Select(node => node.Name)]),
        };
        WriteNew([
            .. shared.Select(file => (file.Key, file.Value)),
            .. nodes.SelectMany(node => FilesOf(node, name => shared[name])),
        ]);
    }

    /// <inheritdoc cref="Create"/>
    public void Add(IReadOnlyList<NodeAddress> nodes) => WriteNew([.. nodes.SelectMany(node => FilesOf(node, Read))]);

    /// <summary>Replaces certificates and their keys. The new ones keep every name of the old ones.</summary>
    public void Renew(IReadOnlyList<NodeAddress> nodes)
    {
        var files = nodes
            .SelectMany(node =>
                CertificateOf(node, Read, CertificateAuthority.HostsOf(Read($"{node.Name}/tls/tls.crt")))
            )
            .ToList();
        foreach (var (name, text) in files)
        {
            File.Delete(PathOf($"{name}.new"));
            Write($"{name}.new", text);
            File.Move(PathOf($"{name}.new"), PathOf(name), overwrite: true);
        }
    }

    private IEnumerable<(string Name, string Text)> FilesOf(NodeAddress node, Func<string, string> shared)
    {
        foreach (var file in CertificateOf(node, shared, []))
            yield return file;
        yield return ($"{node.Name}/tls/ca.crt", shared("ca.crt"));
        yield return ($"{node.Name}/tls/secret", shared("secret"));
        if (node.Address is null)
            yield break;
        yield return ($"{node.Name}/tokens", shared("tokens"));
        yield return ($"{node.Name}/node.conf", shared("node.conf"));
        yield return ($"{node.Name}/environment", $"FAILOVER_NODE={node.Name}\nFAILOVER_ADDRESS={node.Address}\n");
        yield return (
            $"{node.Name}/client.env",
            $"""
            FAILOVER_ENDPOINTS=https://{node.Name}:8080
            FAILOVER_CA=/etc/failover/tls/ca.crt
            FAILOVER_TOKEN={AdminToken.In(shared("tokens").Split('\n'))}

            """
        );
    }

    private (string Name, string Text)[] CertificateOf(NodeAddress node, Func<string, string> shared, string[] kept)
    {
        string?[] names = [node.Name, node.Address?.ToString(), .. hosts, .. kept, "localhost", "127.0.0.1"];
        var authority = new KeyPair(shared("ca.crt"), shared("ca.key"));
        var issued = CertificateAuthority.Issue(authority, node.Name, names.OfType<string>(), now);
        return [($"{node.Name}/tls/tls.key", issued.Key), ($"{node.Name}/tls/tls.crt", issued.Certificate)];
    }

    private void WriteNew(IReadOnlyList<(string Name, string Text)> files)
    {
        if (files.Select(file => PathOf(file.Name)).FirstOrDefault(Path.Exists) is { } existing)
            throw new CommandException(
                $"{existing} already exists, and credentials are never overwritten; use --add for a new node, --renew for a new certificate, or another --out"
            );
        foreach (var (name, text) in files)
            Write(name, text);
    }

    private void Write(string name, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(name))!);
        // Certificates are public, and clients that run as other users need the CA's.
        using var file = name.EndsWith(".crt", StringComparison.Ordinal)
            ? File.Open(PathOf(name), FileMode.CreateNew)
            : PrivateFiles.Open(PathOf(name), FileMode.CreateNew, FileShare.None);
        file.Write(Encoding.UTF8.GetBytes(text));
    }

    private string Read(string name) =>
        File.Exists(PathOf(name))
            ? File.ReadAllText(PathOf(name))
            : throw new CommandException(
                $"{PathOf(name)} does not exist; --out must name the directory that `failover init` created"
            );

    private string PathOf(string name) => Path.Combine(path, name);

    private static string NewSecret() => RandomNumberGenerator.GetHexString(64, lowercase: true);
}
