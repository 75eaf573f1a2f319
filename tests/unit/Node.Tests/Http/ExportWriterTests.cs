using System.IO.Pipelines;
using System.Text;
using Failover.Core.Store;
using Failover.Node.Http;
using Failover.Storage;

namespace Failover.Node.Tests.Http;

public sealed class ExportWriterTests
{
    [Fact]
    public async Task A_line_that_spans_two_batches_has_the_right_checksum()
    {
        var lines = Enumerable
            .Range(0, 500)
            .Select(i => new ExportLine(
                $"k{i}",
                new Bytes($"{{\"key\":\"k{i}\",\"value\":\"{new string('v', 1_000)}\"}}").Memory,
                IsLastPart: true
            ));
        using var body = new MemoryStream();

        await new ExportWriter([], hasChecksums: true).Write(lines, PipeWriter.Create(body), CancellationToken.None);

        var written = Encoding.UTF8.GetString(body.ToArray()).TrimEnd('\n').Split('\n');
        Assert.Equal(500, written.Count(line => BackupChecksum.Matches(Encoding.UTF8.GetBytes(line)) is true));
    }
}
