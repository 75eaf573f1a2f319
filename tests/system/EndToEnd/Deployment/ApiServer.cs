using System.Security.Cryptography;
using Failover.Testing;

namespace Failover.EndToEnd.Deployment;

/// <summary>A Kubernetes API server with its own etcd. It validates and stores objects, but runs no pods.</summary>
public sealed class ApiServer : IAsyncLifetime
{
    private readonly TemporaryDirectory _folder = new();
    private readonly Stack<NodeProcess> _processes = [];

    public async ValueTask InitializeAsync()
    {
        if (!Directory.Exists(DeploymentTools.Bin))
            return;
        var (etcd, peer) = ($"http://127.0.0.1:{FreePort.Take()}", $"http://127.0.0.1:{FreePort.Take()}");
        var (port, token) = (FreePort.Take(), RandomNumberGenerator.GetHexString(32));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        await File.WriteAllTextAsync($"{_folder.Path}/accounts.key", key.ExportECPrivateKeyPem());
        await File.WriteAllTextAsync($"{_folder.Path}/tokens.csv", $"{token},admin,1,system:masters\n");
        Start($"etcd --listen-client-urls {etcd} --advertise-client-urls {etcd} --listen-peer-urls {peer}");
        Start(
            $"{DeploymentTools.Bin}/kube-apiserver --etcd-servers {etcd} --cert-dir . --token-auth-file tokens.csv"
                + $" --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --secure-port {port}"
                + " --endpoint-reconciler-type none --service-cluster-ip-range 10.96.0.0/24"
                + " --service-account-issuer test --service-account-key-file accounts.key"
                + " --service-account-signing-key-file accounts.key"
        );
        await File.WriteAllTextAsync(
            $"{_folder.Path}/kubeconfig",
            $$"""
            apiVersion: v1
            kind: Config
            clusters: [{ name: test, cluster: { server: "https://127.0.0.1:{{port}}", certificate-authority: apiserver.crt } }]
            users: [{ name: test, user: { token: "{{token}}" } }]
            contexts: [{ name: test, context: { cluster: test, user: test } }]
            current-context: test
            """
        );
        await Until(
            async () =>
            {
                if (_processes.Any(process => process.HasExited))
                    Assert.Fail(string.Join('\n', File.ReadLines($"{_folder.Path}/log").TakeLast(20)));
                return await Try("kubectl get --raw /readyz || { sleep 0.5; false; }") is { ExitCode: 0 };
            },
            "the API server is ready"
        );
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var process in _processes)
            await process.DisposeAsync();
        _folder.Dispose();
    }

    /// <summary>Runs shell commands whose <c>kubectl</c> and <c>helm</c> use this server.</summary>
    public Task<CommandResult> Try(string commands) =>
        DeploymentTools.Try($"export HOME={_folder.Path}\n{commands}", $"{_folder.Path}/kubeconfig");

    public async Task<string> Run(string commands) => (await Try(commands)).Succeeded().Output;

    private void Start(string command) =>
        _processes.Push(NodeProcess.Start(_folder.Path, _folder["log"], command.Split(' '), []));
}
