using System.Diagnostics;
using System.Globalization;

namespace Failover.EndToEnd.Guide;

/// <summary>
/// A disposable machine for a user's commands: an overlay of this one's files, with its own processes and network.
/// <c>/mnt</c> is shared between machines. It runs one command at a time.
/// </summary>
internal sealed class Machine : IAsyncDisposable
{
    private const string End = "== ended with ";

    private const string Boot = """
        set -e
        mount -t tmpfs tmpfs "$1"
        mkdir "$1/changes" "$1/work" "$1/root"
        mount -t overlay -o "lowerdir=/,upperdir=$1/changes,workdir=$1/work" overlay "$1/root"
        mount -t proc proc "$1/root/proc"
        mount --rbind /dev "$1/root/dev"
        mount --bind "$2" "$1/root/mnt"
        exec env -i HOME=/root PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin chroot "$1/root" /bin/sh
        """;

    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("failover-");
    private readonly Process _shell;

    /// <param name="within">The command prefix that enters the machine's network namespace.</param>
    public Machine(string name, string[] within, string common)
    {
        Name = name;
        string[] command =
        [
            .. within,
            .. (string[])["unshare", "--mount", "--pid", "--fork", "--kill-child"],
            .. (string[])["/bin/sh", "-c", Boot, "sh", _files.FullName, common],
        ];
        _shell = Process.Start(
            new ProcessStartInfo(command[0], command[1..])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            }
        )!;
    }

    public string Name { get; }

    /// <summary>Runs commands in the machine's shell, as root in /root.</summary>
    public async Task<CommandResult> Try(string commands)
    {
        await _shell.StandardInput.WriteLineAsync(
            $"(set -e; cd /root\n{commands}\n) </dev/null 2>&1; echo \"{End}$?\""
        );
        await _shell.StandardInput.FlushAsync();
        var said = new List<string>();
        using var timeout = new CancellationTokenSource(MaxWait);
        while (await _shell.StandardOutput.ReadLineAsync(timeout.Token) is { } line)
        {
            // The output may lack a final newline.
            if (line.Split(End) is [var last, var code])
                return new(
                    int.Parse(code, CultureInfo.InvariantCulture),
                    string.Join('\n', [.. said, last]).TrimEnd(),
                    ""
                );
            said.Add(line);
        }

        throw new InvalidOperationException($"{Name} has exited: {string.Join('\n', said)}");
    }

    public async Task<string> Run(string commands) => (await Try(commands)).Succeeded().Output;

    /// <summary>Kills all of its processes.</summary>
    public Task PowerOff()
    {
        _shell.Kill();
        return _shell.WaitForExitAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await PowerOff();
        _shell.Dispose();
        _files.Delete(recursive: true);
    }
}
