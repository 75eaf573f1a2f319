using Microsoft.Extensions.Time.Testing;

namespace Failover.Storage.Tests;

/// <summary>On the machine's own disk.</summary>
public sealed class NodeDirectoryTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private readonly FakeTimeProvider _clock = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void Is_created_and_keeps_small_files_and_each_opening_is_a_larger_incarnation()
    {
        Incarnation first;
        using (var opened = Open("data/app1"))
        {
            first = opened.Incarnation;
            opened.File("acceptor").Save([1, 2]);
        }

        using var again = Open("data/app1");
        Assert.True(again.Incarnation > first);
        Assert.Equal([1, 2], again.File("acceptor").Load());
    }

    [Fact]
    public void Knows_whether_the_run_before_ended_because_it_was_asked_to()
    {
        using (var first = Open("app1"))
        {
            Assert.False(first.WasStopped);
            first.NoteStop();
        }

        using (var second = Open("app1"))
            Assert.True(second.WasStopped);

        using var third = Open("app1");
        Assert.False(third.WasStopped);
    }

    [Fact]
    public void Remembers_the_end_of_the_log_from_a_graceful_shutdown_until_told_to_forget_it()
    {
        var end = new LogEnd(new DataId(Guid.NewGuid()), 42);
        using (var first = Open("app1"))
        {
            first.NoteStop();
            first.NoteLogEnd(end);
        }

        using (var crashing = Open("app1"))
            Assert.Equal((true, end), (crashing.WasStopped, crashing.LogEnd));

        using (var third = Open("app1"))
        {
            Assert.Equal((false, end), (third.WasStopped, third.LogEnd));
            third.ForgetLogEnd();
        }

        using var fourth = Open("app1");
        Assert.Null(fourth.LogEnd);
    }

    [Fact]
    public void Is_held_by_one_at_a_time_and_names_the_holder()
    {
        var first = Open("app1");

        var refused = Refused("app1");
        Assert.Contains("failover.data-dir", refused, StringComparison.Ordinal);
        Assert.Contains($"Process {Environment.ProcessId}", refused, StringComparison.Ordinal);

        first.Dispose();
        Open("app1").Dispose();
    }

    [Fact]
    public void A_file_in_its_place_is_refused()
    {
        File.WriteAllText(_directory["file"], "");

        Assert.Contains(_directory["file"], Refused("file"), StringComparison.Ordinal);
        Assert.Contains(_directory["file/below"], Refused("file/below"), StringComparison.Ordinal);
    }

    [Fact]
    public void Another_nodes_directory_is_refused_and_let_go_again()
    {
        Open("data").Dispose();

        Assert.Contains("node app1", Refused("data", "app2"), StringComparison.Ordinal);

        Open("data").Dispose();
    }

    [Fact]
    public void A_replica_in_it_survives_a_restart_and_damage_on_the_real_disk()
    {
        var (root, partition) = (_directory["data"], new PartitionId(0));
        var snapshot = StorageSamples.SnapshotAt(StorageSamples.At(1, 5));
        using (var files = NodeFiles.Open(LocalDisk.Instance, root, new()))
        {
            files.Load(partition);
            var job = files.Install(partition, snapshot);
            job.Write();
            job.Finish();
            files.Add(partition, StorageSamples.Entry(1, 6));
            files.Commit();
        }

        using (var files = NodeFiles.Open(LocalDisk.Instance, root, new()))
        {
            var recovered = files.Load(partition)();
            Assert.Equal(StorageSamples.Describe(snapshot), StorageSamples.Describe(recovered.Snapshot));
            StorageSamples.Same([StorageSamples.Entry(1, 6)], recovered.Entries);
        }

        File.Delete(LogSegment.PathIn($"{root}/store", 1));
        using var damaged = NodeFiles.Open(LocalDisk.Instance, root, new());
        Assert.NotNull(damaged.Damage);
        Assert.True(Directory.Exists($"{root}/store.damaged-1"));
    }

    private NodeDirectory Open(string name, string node = "app1") =>
        NodeDirectory.Open(_directory[name], new NodeId(node), _clock);

    private string Refused(string name, string node = "app1") =>
        Assert.Throws<DataDirectoryException>(() => Open(name, node)).Message;
}
