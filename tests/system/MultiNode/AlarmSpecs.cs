namespace Failover.MultiNode;

public sealed class AlarmSpecs : MultiNodeSpec
{
    [Fact]
    public async Task An_ignored_setting_raises_an_alarm()
    {
        await using var formation = await StartFormation(
            new FormationPlan(Monitors: 0, Apps: 1) { Settings = ["failover.health.command = check"] }
        );

        await AwaitAssertAsync(() => Assert.Single(formation.AlarmsOf("app1")));

        Assert.StartsWith(
            "app1: failover.health.command is ignored",
            formation.AlarmsOf("app1")[0],
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Both_sides_report_a_node_that_restarts_with_a_certificate_of_another_authority()
    {
        using TestCertificates ours = new(),
            theirs = new("a stranger");
        var (path, foreign) = (ours.Secret(), theirs.Secret());
        await using var formation = await StartFormation(
            new FormationPlan(Monitors: 0, Apps: 3)
            {
                Settings =
                [
                    "akka.remote.dot-netty.tcp.enable-ssl = on",
                    $"akka.remote.dot-netty.tcp.ssl.certificate.path = \"{path}\"",
                ],
            }
        );
        await formation.Kill("app3");
        foreach (var file in new[] { "tls.crt", "tls.key" })
            File.WriteAllText(Path.Combine(path, file), File.ReadAllText(Path.Combine(foreign, file)));

        await formation.Start("app3");
        // The nodes share this file. While it is unusable, each keeps the certificate that it has.
        File.WriteAllText(Path.Combine(path, "tls.crt"), "");

        await AwaitAlarm("app1", "issued by 'a stranger'");
        await AwaitAlarm("app3", "it closed the connection");

        Task AwaitAlarm(string node, string reason) =>
            AwaitAssertAsync(() =>
                Assert.Contains(formation.AlarmsOf(node), alarm =>
                    alarm.StartsWith($"{node}: TLS connections to ", StringComparison.Ordinal)
                    && alarm.Contains(reason, StringComparison.Ordinal)
                )
            );
    }

    [Fact]
    public async Task Both_certificates_raise_an_alarm_before_they_expire()
    {
        using var certificates = new TestCertificates();
        var path = certificates.Secret(days: 3);
        string[] keys = ["failover.http.certificate.path", "akka.remote.dot-netty.tcp.ssl.certificate.path"];
        await using var formation = await StartFormation(
            new FormationPlan(Monitors: 0, Apps: 1)
            {
                Settings = ["akka.remote.dot-netty.tcp.enable-ssl = on", .. keys.Select(key => $"{key} = \"{path}\"")],
            }
        );

        await AwaitAssertAsync(() => Assert.Equal(2, formation.AlarmsOf("app1").Length));

        Assert.Equal(
            keys.Select(key => $"app1: {key}: the certificate"),
            formation.AlarmsOf("app1").Select(alarm => alarm.Split(" expires on ")[0])
        );
    }
}
