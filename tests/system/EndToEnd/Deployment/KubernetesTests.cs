using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Failover.EndToEnd.Guide;
using Failover.Testing;

namespace Failover.EndToEnd.Deployment;

/// <summary>The Helm chart and the manifests, against a real API server.</summary>
[Trait("Tier", "Slow")]
[Trait("Suite", "Full")]
public sealed class KubernetesTests(ApiServer server) : IClassFixture<ApiServer>
{
    private const string Chart = "failover deploy/helm/failover";

    [DeploymentFact]
    public async Task The_plain_manifests_are_generated_from_the_chart() =>
        Assert.Equal(
            await File.ReadAllTextAsync($"{DeploymentTools.Repository}/deploy/containers/kubernetes.yaml"),
            await server.Run("build/manifests")
        );

    /// <summary>The server rejects changes to immutable fields, such as a StatefulSet's selector.</summary>
    [DeploymentFact]
    public async Task The_manifests_the_sites_and_the_chart_update_a_released_installation_in_place()
    {
        const string apply = "kubectl apply --validate=strict -o name";
        var released = await server.Run($"git show ae7d4e1:deploy/containers/kubernetes.yaml | {apply} -f -");
        await server.Run($"git show 72c2bce:deploy/containers/kubernetes.yaml | {apply} -f -");

        var current = await server.Run($"{apply} -f deploy/containers/kubernetes.yaml");

        Assert.Equal(released.Split('\n').Order(), current.Split('\n').Order());
        foreach (var site in (string[])["site-a", "site-b"])
        {
            var kustomize = $"kubectl kustomize --load-restrictor LoadRestrictionsNone deploy/containers/{site}";
            await server.Run($"{kustomize} | {apply} --dry-run=server -f -");
            var rendered = await server.Run(kustomize);
            Assert.All(
                [
                    "failover__http__auth-token",
                    "failover__site__auth-token",
                    "failover.http.certificate.path",
                    "follow: https://",
                ],
                setting => Assert.Contains(setting, rendered, StringComparison.Ordinal)
            );
        }

        using var workstation = new TemporaryDirectory();
        await server.Run(
            $"failover() {{ '{CommandLine.Executable}' \"$@\"; }}\nln -s \"$PWD/deploy\" {workstation.Path}; cd {workstation.Path}\n"
                + GuidePage.Section("kubernetes.md", "Without Helm").Commands
        );
        Assert.Equal(["secret", "token"], (await Secret("failover", "credentials")).Keys);
        Assert.Superset(
            new HashSet<string> { "ca.crt", "tls.crt", "tls.key" },
            (await Secret("failover", "tls")).Keys.ToHashSet()
        );
        await server.Run(
            $"helm install {Chart} -n failover --take-ownership --force-conflicts --set credentialsSecret=credentials,tlsSecret=tls"
        );
    }

    [DeploymentFact]
    public async Task An_upgrade_keeps_the_generated_secrets_and_renews_a_deleted_certificate()
    {
        const string secrets =
            "kubectl -n kept get secret failover-credentials failover-ca failover-tls -o 'jsonpath={..data}'";
        await server.Run($"helm install {Chart} --create-namespace -n kept");
        var (generated, old) = (await server.Run(secrets), await Secret("kept", "failover-tls"));

        await server.Run($"helm upgrade {Chart} -n kept");
        Assert.Equal(generated, await server.Run(secrets));

        await server.Run($"kubectl -n kept delete secret failover-tls; helm upgrade {Chart} -n kept");
        var renewed = await Secret("kept", "failover-tls");
        Assert.Equal(old["ca.crt"], renewed["ca.crt"]);
        Assert.NotEqual(old["tls.crt"], renewed["tls.crt"]);
    }

    [DeploymentFact]
    public async Task A_running_release_is_never_cut_off_from_its_clients_or_peers_by_generated_secrets()
    {
        const string upgrade = $"helm upgrade {Chart} -n open";
        await server.Run(
            "git archive a3b0a7f deploy/helm | tar -xC $HOME; helm install failover $HOME/deploy/helm/failover --create-namespace -n open"
        );

        Assert.Contains("insecure=true", (await server.Try($"{upgrade} --reuse-values")).Error);
        await server.Run($"{upgrade} --reuse-values --set insecure=true");
        Assert.Equal(
            ["--set", "failover.insecure=on"],
            (await Container("open"))["args"]!.AsArray().GetValues<string>()
        );

        Assert.Contains("plaintext=true", (await server.Try($"{upgrade} --set credentialsSecret=own")).Error);
        await server.Run($"{upgrade} --set credentialsSecret=own,plaintext=true");

        await server.Run("kubectl -n open scale statefulset node --replicas 0");
        await server.Run($"{upgrade} --reuse-values --set insecure=false,plaintext=false --force-conflicts");
        Assert.Contains("failover.redis.tls=on", (await Container("open"))["args"]!.AsArray().GetValues<string>());
    }

    [DeploymentFact]
    public async Task The_chart_installs_with_every_value_and_refuses_to_change_the_number_of_nodes()
    {
        const string values =
            "-n all --set replicas=5,antiAffinity=false,credentialsSecret=credentials,tlsSecret=tls"
            + " --set image.repository=registry.example/node,image.tag=v1,image.pullSecrets={pull}"
            + " --set storage.size=1Gi,storage.className=fast,nodeSelector.disk=ssd,tolerations[0].operator=Exists";
        await server.Run($"helm install {Chart} --create-namespace {values}");

        await server.Run("kubectl -n all scale statefulset node --replicas 0");
        await server.Run(
            $"helm upgrade {Chart} {values} --force-conflicts --set settings={{failover.heartbeat.lease=1s}}"
        );
        var scaled = await server.Try($"helm upgrade {Chart} {values} --set replicas=7");

        Assert.Contains("replicas cannot change from 5 to 7", scaled.Error, StringComparison.Ordinal);
        await server.Run("kubectl -n all get service node-4");
        var arguments = (await Container("all"))["args"]!.AsArray().GetValues<string>().ToList();
        Assert.Contains("""failover.voters=["node-0","node-1","node-2","node-3","node-4"]""", arguments);
        Assert.Contains(arguments, a =>
            a.EndsWith("\"akka.ssl.tcp://failover@node-4:4053\"]", StringComparison.Ordinal)
        );
        Assert.Equal("failover.heartbeat.lease=1s", arguments[^1]);
    }

    [DeploymentFact]
    public async Task The_pods_meet_the_restricted_security_standard()
    {
        await server.Run("kubectl create namespace strict");
        await server.Run("kubectl label namespace strict pod-security.kubernetes.io/warn=restricted");

        await server.Run($"helm template {Chart} -n strict | kubectl apply --dry-run=server --warnings-as-errors -f -");
    }

    [DeploymentFact]
    public async Task Mistaken_values_are_named()
    {
        foreach (var (value, named) in new[] { ("replicas=2", "replicas"), ("tlsSecrets=a", "tlsSecrets") })
            Assert.Contains(named, (await server.Try($"helm template {Chart} --set {value}")).Error);
    }

    /// <summary>Only paths, addresses and ports differ from the pod's.</summary>
    [DeploymentFact]
    public async Task A_node_with_the_settings_of_a_pod_passes_its_probes_and_requires_TLS_and_the_token()
    {
        await server.Run(
            $"helm install {Chart} --create-namespace -n secure --set replicas=1,settings={{failover.site.auth-token=sesame}}"
        );
        var container = await Container("secure");
        Assert.DoesNotContain("sesame", container.ToJsonString(), StringComparison.Ordinal);
        var mounts = Directory.CreateTempSubdirectory("failover-");
        try
        {
            foreach (var name in (string[])["credentials", "tls"])
            {
                var mount = container["volumeMounts"]!.AsArray().Single(each => (string?)each!["name"] == name);
                var directory = Directory.CreateDirectory($"{mounts}{mount!["mountPath"]}");
                foreach (var (file, text) in await Secret("secure", $"failover-{name}"))
                    await File.WriteAllTextAsync($"{directory}/{file}", text);
            }

            var admin = (await Secret("secure", "failover-credentials"))["token"];
            var (setting, value) = Assert.Single(await Secret("secure", "failover-settings"));
            var remoting = FreePort.Take();
            var settings = container["args"]!
                .AsArray()
                .GetValues<string>()
                .Where(argument => argument != "--set")
                .Select(each => each.Replace("=/etc/", $"={mounts}/etc/", StringComparison.Ordinal))
                .Select(each => each.Replace("node-0:4053", $"127.0.0.1:{remoting}", StringComparison.Ordinal))
                .Select(each => each.Replace("host=*", "host=127.0.0.1", StringComparison.Ordinal));
            var token = container["env"]!
                .AsArray()
                .Single(variable => variable!["valueFrom"]?["secretKeyRef"] is not null);

            await using var node = new LoneNode(
                $"exec env '{token!["name"]}={admin}' {setting}={value} '{CommandLine.Node}' \"$@\"",
                ["failover.node=node-0", $"akka.remote.dot-netty.tcp.port={remoting}", .. settings]
            );

            using var http = new HttpClient(TlsGuide.Trusting($"{mounts}/etc/failover/tls/ca.crt"));
            foreach (
                var probe in ((string[])["startupProbe", "livenessProbe", "readinessProbe"]).Select(p =>
                    container[p]!["httpGet"]!
                )
            )
                await LoneNode.Until(http, $"{probe["scheme"]}://127.0.0.1:{node.Http}{probe["path"]}");
            using var anonymous = await http.GetAsync($"https://127.0.0.1:{node.Http}/state");
            Assert.Equal(HttpStatusCode.Unauthorized, anonymous.StatusCode);
            http.DefaultRequestHeaders.Authorization = new("Bearer", admin);
            await LoneNode.Until(http, $"https://127.0.0.1:{node.Http}/state");
        }
        finally
        {
            mounts.Delete(recursive: true);
        }
    }

    private async Task<Dictionary<string, string>> Secret(string space, string name) =>
        JsonNode
            .Parse(await server.Run($"kubectl -n {space} get secret {name} -o 'jsonpath={{.data}}'"))!
            .AsObject()
            .ToDictionary(key => key.Key, key => Encoding.UTF8.GetString(Convert.FromBase64String((string)key.Value!)));

    private async Task<JsonNode> Container(string space) =>
        JsonNode.Parse(
            await server.Run(
                $"kubectl -n {space} get statefulset node -o 'jsonpath={{.spec.template.spec.containers[0]}}'"
            )
        )!;
}
