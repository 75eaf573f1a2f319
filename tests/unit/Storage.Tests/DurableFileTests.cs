namespace Failover.Storage.Tests;

public sealed class DurableFileTests
{
    private const string Promise = "/promise";
    private readonly SimulatedDisk _disk = new();
    private readonly DurableFile _file;

    public DurableFileTests() => _file = new DurableFile(Promise, _disk);

    [Fact]
    public void Holds_what_was_saved_last()
    {
        Assert.Null(_file.Load());

        _file.Save([1, 2, 3]);
        _file.Save([4]);

        Assert.Equal([4], new DurableFile(Promise, _disk).Load());
    }

    [Fact]
    public void A_power_failure_at_any_operation_leaves_the_old_content_or_the_new_and_after_a_save_the_new()
    {
        for (var seed = 0; seed < 600; seed++)
        {
            var disk = new SimulatedDisk();
            var file = new DurableFile(Promise, disk);
            file.Save([1]);
            disk.PowerFailsAfter = seed % 6;
            var failed = Record.Exception(() => file.Save([2])) is PowerFailureException;

            var found = new DurableFile(Promise, disk.AfterPowerFailure(new Random(seed))).Load();

            Assert.InRange(Assert.Single(found!), failed ? 1 : 2, 2);
        }
    }

    [Fact]
    public void A_change_of_any_byte_and_a_cut_at_any_byte_are_errors_that_name_the_file()
    {
        _file.Save([1, 2, 3]);
        var whole = _disk[Promise];

        for (var at = 0; at < whole.Length; at++)
        {
            var changed = whole.ToArray();
            changed[at] ^= 1;
            foreach (var damaged in new[] { changed, whole[..at] })
            {
                _disk[Promise] = damaged;
                Assert.Equal(Promise, Assert.Throws<CorruptFileException>(_file.Load).Problem.Path);
            }
        }
    }

    [Theory]
    [InlineData("open")]
    [InlineData("pwrite")]
    [InlineData("fdatasync")]
    [InlineData("rename")]
    [InlineData("fsync")]
    public void A_refusal_of_the_disk_is_told_with_its_reason(string operation)
    {
        _disk.Before = (o, _) =>
        {
            if (o == operation)
                throw new UnauthorizedAccessException("not yours");
        };

        var error = Assert.Throws<StorageException>(() => _file.Save([2]));

        Assert.Equal($"write of {Promise} failed: not yours", error.Message);
    }
}
