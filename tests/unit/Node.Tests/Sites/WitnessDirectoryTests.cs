using Failover.Core.Sites;
using Failover.Node.Sites;

namespace Failover.Node.Tests.Sites;

public sealed class WitnessDirectoryTests : IDisposable
{
    private readonly TemporaryDirectory _directory = new();

    private WitnessDirectory Witness => new(_directory.Path);

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void An_empty_directory_names_nobody() => Assert.Equal(WitnessRecord.None, Witness.Read());

    [Fact]
    public void A_number_is_given_out_once()
    {
        var first = new WitnessRecord(1, 1, "a");

        Assert.Equal((first, true), Witness.Write(first));
        Assert.Equal((first, false), Witness.Write(new WitnessRecord(1, 2, "b")));
        Assert.Equal(first, Witness.Read());
    }

    [Fact]
    public async Task Of_many_who_want_the_same_number_one_gets_it()
    {
        var writes = await Task.WhenAll(
            Enumerable.Range(1, 20).Select(i => Task.Run(() => Witness.Write(new WitnessRecord(1, i, "a"))))
        );

        Assert.Single(writes, w => w.IsWritten);
    }

    [Fact]
    public void Old_records_are_removed_long_after_anybody_could_build_on_them()
    {
        for (var number = 1; number <= 1_005; number++)
            Witness.Write(new WitnessRecord(number, 1, "a"));

        Assert.Equal(1_000, Directory.EnumerateFileSystemEntries(_directory.Path).Count());
        Assert.Equal(1_005, Witness.Read().Number);
        Assert.False(Witness.Write(new WitnessRecord(2, 1, "away for long")).IsWritten);
    }

    [Fact]
    public void Holds_are_stored_beside_a_record_that_older_releases_can_read()
    {
        var holds = new SiteLeases([new(1, TimeSpan.FromMinutes(1)), new(2, TimeSpan.FromSeconds(2))]);

        Witness.Write(new WitnessRecord(2, 1, "a") { Leases = holds });

        Assert.Equal(holds, Witness.Read().Leases);
        Assert.Equal("1:a", new FileInfo(Path.Combine(_directory.Path, "2")).LinkTarget);
    }

    [Fact]
    public void A_record_for_another_witness_is_not_written()
    {
        Assert.False(Witness.Write(new WitnessRecord(1, 1, "a") { Witness = Guid.NewGuid() }).IsWritten);
        Assert.True(Witness.Write(new WitnessRecord(1, 1, "a") { Witness = Witness.Read().Witness }).IsWritten);
    }

    [Fact]
    public void A_directory_that_is_not_there_is_an_error_and_not_an_empty_one() =>
        Assert.ThrowsAny<IOException>(() => new WitnessDirectory(Path.Combine(_directory.Path, "gone")).Read());
}
