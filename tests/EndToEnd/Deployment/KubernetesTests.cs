using System.Net;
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
            await server.Run(
                $"kubectl kustomize --load-restrictor LoadRestrictionsNone deploy/containers/{site} | {apply} --dry-run=server -f -"
            );
        await server.Run($"helm install {Chart} -n failover --take-ownership --force-conflicts");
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
            $"helm install {Chart} --create-namespace -n secure --set replicas=1,credentialsSecret=c,tlsSecret=t"
        );
        var container = await Container("secure");
        var mounts = Directory.CreateTempSubdirectory("failover-");
        try
        {
            await TlsGuide.Issue(mounts.FullName);
            await TlsGuide.Shell(mounts.FullName, "mkdir -p etc/failover");
            foreach (var mount in container["volumeMounts"]!.AsArray().Where(m => m!["readOnly"] is not null))
                Directory.CreateSymbolicLink($"{mounts}{mount!["mountPath"]}", $"{mounts}/node-0");
            var remoting = FreePort.Take();
            var settings = container["args"]!
                .AsArray()
                .GetValues<string>()
                .Where(argument => argument != "--set")
                .Select(setting => setting.Replace("=/etc/", $"={mounts}/etc/", StringComparison.Ordinal))
                .Select(setting => setting.Replace("node-0:4053", $"127.0.0.1:{remoting}", StringComparison.Ordinal))
                .Select(setting => setting.Replace("0.0.0.0", "127.0.0.1", StringComparison.Ordinal));
            var token = container["env"]!
                .AsArray()
                .Single(variable => variable!["valueFrom"]?["secretKeyRef"] is not null);

            await using var node = new LoneNode(
                $"exec env '{token!["name"]}=sesame' dotnet '{NodeProcess.NodeProgram[1]}' \"$@\"",
                ["failover.node=node-0", $"akka.remote.dot-netty.tcp.port={remoting}", .. settings]
            );

            using var http = new HttpClient(TlsGuide.Trusting($"{mounts}/ca.crt"));
            foreach (
                var probe in ((string[])["startupProbe", "livenessProbe", "readinessProbe"]).Select(p =>
                    container[p]!["httpGet"]!
                )
            )
                await LoneNode.Until(http, $"{probe["scheme"]}://127.0.0.1:{node.Http}{probe["path"]}");
            using var anonymous = await http.GetAsync($"https://127.0.0.1:{node.Http}/state");
            Assert.Equal(HttpStatusCode.Unauthorized, anonymous.StatusCode);
            http.DefaultRequestHeaders.Authorization = new("Bearer", "sesame");
            await LoneNode.Until(http, $"https://127.0.0.1:{node.Http}/state");
        }
        finally
        {
            mounts.Delete(recursive: true);
        }
    }

    private async Task<JsonNode> Container(string space) =>
        JsonNode.Parse(
            await server.Run(
                $"kubectl -n {space} get statefulset node -o 'jsonpath={{.spec.template.spec.containers[0]}}'"
            )
        )!;
}
