using Failover.Formation;

namespace Failover.Bench.Failover.Scenarios;

/// <summary>Delays every sync of the processes that are started while it exists. Needs a C compiler.</summary>
/// <remarks>strace could inject the delay, but it slows every other system call too, and so the node that serves the clients.</remarks>
internal sealed class DelayedSyncs : IDisposable
{
    private const string Source = """
        #include <unistd.h>
        #include <sys/syscall.h>
        int fsync(int fd) { usleep(MICROSECONDS); return syscall(SYS_fsync, fd); }
        int fdatasync(int fd) { usleep(MICROSECONDS); return syscall(SYS_fdatasync, fd); }
        """;

    private readonly TemporaryDirectory _directory = new();
    private readonly Dictionary<string, string?> _replaced = [];

    public static async Task<DelayedSyncs> Begin(TimeSpan delay)
    {
        var syncs = new DelayedSyncs();

        // The name makes .NET find it for DllImport("libc") too.
        var (source, library) = (syncs._directory["syncs.c"], syncs._directory["libc.so"]);
        await File.WriteAllTextAsync(source, Source);
        string[] arguments =
        [
            "-shared",
            "-fPIC",
            $"-DMICROSECONDS={(long)delay.TotalMicroseconds}",
            source,
            "-o",
            library,
        ];
        (await CommandLine.Run("cc", arguments, Stage.Timeout)).Succeeded();
        syncs.Set("LD_PRELOAD", library);
        syncs.Set("LD_LIBRARY_PATH", syncs._directory.Path);
        return syncs;
    }

    public void Dispose()
    {
        foreach (var (name, value) in _replaced)
            Environment.SetEnvironmentVariable(name, value);
        _directory.Dispose();
    }

    private void Set(string name, string value)
    {
        _replaced[name] = Environment.GetEnvironmentVariable(name);
        Environment.SetEnvironmentVariable(name, value);
    }
}
