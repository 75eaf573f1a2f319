using System.Text.Json;
using Failover.Core.Store;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Storage.Tests;

/// <summary>Data that releases have stored opens whole.</summary>
public sealed class ReleaseTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [MemberData(nameof(ReleaseData.WithOnePartition), MemberType = typeof(ReleaseData))]
    public void Every_key_is_there_with_its_version_and_value_also_after_a_restart(string release)
    {
        ReleaseData.Unpack(release, _directory.Path);
        foreach (var node in new[] { "app1", "app2" })
        {
            DataId? data = null;
            for (var start = 1; start <= 2; start++)
            {
                using var opened = Open(node);
                using var files = NodeFiles.Open(LocalDisk.Instance, opened.Root, new());
                var recovered = files.Load(new PartitionId(0))();

                Assert.Null(files.Damage ?? files.TailCut);
                Assert.Empty(recovered.Problems);
                Assert.Null(recovered.TailCut);
                Assert.Equal(data ?? recovered.Data, recovered.Data);
                data = recovered.Data;
                IsMapOf(release, recovered);
            }
        }
    }

    [Theory]
    [InlineData("app1")]
    [InlineData("app2")]
    public void The_fixture_of_format_7_keeps_keys_that_are_only_in_a_recycled_segment(string node)
    {
        ReleaseData.Unpack("0.4.0", _directory.Path);
        var files = Directory.GetFiles(_directory[$"{node}/store"]).Select(File.ReadAllBytes);

        var holder = Assert.Single(files, bytes => bytes.AsSpan().IndexOf("after/text"u8) >= 0);

        Assert.Equal("FOVRLOG7"u8, holder.AsSpan(0, FileFormat.MagicBytes));
    }

    /// <remarks><c>tests/support/releases/check</c> compares the contents of these partitions through a running formation.</remarks>
    [Fact]
    public void Both_replicas_of_each_partition_open_with_the_same_contents()
    {
        ReleaseData.Unpack("72c2bce", _directory.Path);
        var replicas = new List<(int Partition, int Keys, long Size)>();
        foreach (var node in new[] { "app1", "app2", "app3" })
        {
            using var opened = Open(node);
            using var files = NodeFiles.Open(LocalDisk.Instance, opened.Root, new());
            Assert.Null(files.Damage ?? files.TailCut);
            foreach (var partition in files.Stored)
            {
                var recovered = files.Load(partition)();

                Assert.Empty(recovered.Problems);
                Assert.Null(recovered.TailCut);
                var map = Replay(recovered);
                Assert.NotEqual(0, map.Count);
                replicas.Add((partition.Value, map.Count, map.Size));
            }
        }

        Assert.Equal([0, 0, 1, 1, 2, 2, 3, 3], replicas.Select(r => r.Partition).Order());
        Assert.Equal(4, replicas.DistinctBy(r => (r.Partition, r.Keys, r.Size)).Count());
    }

    private NodeDirectory Open(string node) =>
        NodeDirectory.Open(_directory[node], new NodeId(node), new FakeTimeProvider());

    private static ReplicatedMap Replay(RecoveredReplica recovered)
    {
        var map = new ReplicatedMap(recovered.Snapshot.Entries);
        foreach (var entry in recovered.Entries.Where(e => e.Sequence > recovered.Snapshot.At.Sequence))
            map.Apply(entry.Command, entry.Sequence);
        return map;
    }

    private static void IsMapOf(string release, RecoveredReplica recovered)
    {
        var found = Replay(recovered).Snapshot();
        var expected = ReleaseData.MapOf(release);
        Assert.Equal(
            expected.Keys.Order(StringComparer.Ordinal),
            found.Keys.Select(key => key.ToString()).Order(StringComparer.Ordinal)
        );
        foreach (var (key, (version, value)) in expected)
        {
            Assert.Equal((key, version), (key, found[key].Version));
            using var json = JsonDocument.Parse(found[key].Json.Memory);
            Assert.True(JsonElement.DeepEquals(value, json.RootElement), key);
        }
    }
}
