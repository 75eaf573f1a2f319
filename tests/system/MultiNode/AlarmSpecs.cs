using Failover.Node.Api;
using Microsoft.Extensions.DependencyInjection;

namespace Failover.MultiNode;

public sealed class AlarmSpecs
{
    [Fact]
    public async Task An_ignored_setting_raises_an_alarm()
    {
        await using var formation = await TestFormation.StartAsync(
            new TestFormationOptions { DataNodes = 1, Settings = ["failover.health.command = check"] }
        );
        var node = formation["app1"].Services.GetRequiredService<INodeService>();

        await formation.WaitUntilAsync("an alarm is raised", () => node.Current.Alarms.Length == 1);

        Assert.StartsWith("app1: failover.health.command is ignored", node.Current.Alarms[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Both_sides_report_a_node_that_restarts_with_a_certificate_of_another_authority()
    {
        using TestCertificates ours = new(),
            theirs = new("a stranger");
        var (path, foreign) = (ours.Secret(), theirs.Secret());
        await using var formation = await TestFormation.StartAsync(
            new TestFormationOptions
            {
                Settings =
                [
                    "akka.remote.dot-netty.tcp.enable-ssl = on",
                    $"akka.remote.dot-netty.tcp.ssl.certificate.path = \"{path}\"",
                ],
            }
        );
        await formation["app3"].KillAsync();
        foreach (var file in new[] { "tls.crt", "tls.key" })
            File.WriteAllText(Path.Combine(path, file), File.ReadAllText(Path.Combine(foreign, file)));

        await formation["app3"].StartAsync();
        // The nodes share this file. While it is unusable, each keeps the certificate that it has.
        File.WriteAllText(Path.Combine(path, "tls.crt"), "");

        await formation.WaitUntilAsync("app1 names the issuer", () => Reports("app1", "issued by 'a stranger'"));
        await formation.WaitUntilAsync("app3 is rejected", () => Reports("app3", "it closed the connection"));

        bool Reports(string node, string reason) =>
            formation[node]
                .Services.GetRequiredService<INodeService>()
                .Current.Alarms.Any(alarm =>
                    alarm.StartsWith($"{node}: TLS connections to ", StringComparison.Ordinal)
                    && alarm.Contains(reason, StringComparison.Ordinal)
                );
    }

    [Fact]
    public async Task Both_certificates_raise_an_alarm_before_they_expire()
    {
        using var certificates = new TestCertificates();
        var path = certificates.Secret(days: 3);
        string[] keys = ["failover.http.certificate.path", "akka.remote.dot-netty.tcp.ssl.certificate.path"];
        await using var formation = await TestFormation.StartAsync(
            new TestFormationOptions
            {
                DataNodes = 1,
                Settings = ["akka.remote.dot-netty.tcp.enable-ssl = on", .. keys.Select(key => $"{key} = \"{path}\"")],
            }
        );
        var node = formation["app1"].Services.GetRequiredService<INodeService>();

        await formation.WaitUntilAsync("two alarms are raised", () => node.Current.Alarms.Length == 2);

        Assert.Equal(
            keys.Select(key => $"app1: {key}: the certificate"),
            node.Current.Alarms.Select(alarm => alarm.Split(" expires on ")[0])
        );
    }
}
