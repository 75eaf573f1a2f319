namespace Failover.Storage.Tests;

public sealed class GradualDeletionTests : IDisposable
{
    private const int Length = 9 << 20;

    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory();
    private readonly string _path;

    public GradualDeletionTests()
    {
        _path = Path.Combine(_directory.FullName, "old.snapshot");
        using var file = File.Create(_path);
        file.SetLength(Length);
    }

    public void Dispose() => _directory.Delete(recursive: true);

    [Fact]
    public void The_name_is_gone_at_once()
    {
        LocalDisk.Instance.DeleteGradually(_path);

        Assert.Empty(_directory.GetFiles());
    }

    [Fact]
    public void A_file_that_nothing_else_needs_is_emptied() => Assert.Equal(0, LengthAfterDeletion());

    [Fact]
    public void A_reader_keeps_the_content()
    {
        using var reader = File.Open(_path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

        Assert.Equal(Length, LengthAfterDeletion());
    }

    [Fact]
    public void A_hard_link_keeps_the_content()
    {
        File.CreateHardLink(_path + ".copy", _path);

        Assert.Equal(Length, LengthAfterDeletion());
    }

    private long LengthAfterDeletion()
    {
        using var file = File.OpenHandle(
            _path,
            FileMode.Open,
            FileAccess.Write,
            FileShare.ReadWrite | FileShare.Delete
        );
        File.Delete(_path);
        GradualDeletion.Shrink(file, _path);
        return RandomAccess.GetLength(file);
    }
}
