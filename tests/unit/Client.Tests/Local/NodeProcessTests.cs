using System.Runtime.Versioning;
using Failover.Client.Local;

namespace Failover.Client.Tests.Local;

[SupportedOSPlatform("linux")]
public sealed class NodeProcessTests : IDisposable
{
    private const int Append = 0x400;

    private readonly TemporaryDirectory _directory = new();

    [Fact]
    public async Task A_node_has_its_own_session_and_appends_to_a_private_log()
    {
        var log = _directory["app1.log"];
        string[] command = ["/bin/sh", "-c", "while :; do sleep 0.1; done", NodeProgram.DataDirectory("app1")];
        for (var run = 1; run <= 2; run++)
        {
            var node = new NodeProcess(NodeProcess.Start(log, command, new Dictionary<string, string>()), "app1", log);
            try
            {
                Assert.True(node.IsAlive);
                var session = (await File.ReadAllTextAsync($"/proc/{node.Pid}/stat")).Split(") ")[^1].Split(' ')[3];
                Assert.Equal($"{node.Pid}", session);
                Assert.Equal(
                    ["/dev/null", log, log],
                    Enumerable.Range(0, 3).Select(fd => new FileInfo($"/proc/{node.Pid}/fd/{fd}").LinkTarget)
                );
                var flags = (await File.ReadAllLinesAsync($"/proc/{node.Pid}/fdinfo/1"))[1].Split('\t')[1];
                Assert.Equal(Append, Convert.ToInt32(flags, 8) & Append);
            }
            finally
            {
                await node.EndAsync(default);
            }

            Assert.Equal(
                run,
                File.ReadLines(log).Count(line => line.StartsWith(NodeProcess.Beginning, StringComparison.Ordinal))
            );
        }

        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(log));
    }

    public void Dispose() => _directory.Dispose();
}
