using Failover.Node.Hosting;

namespace Failover.Node.Tests.Hosting;

public sealed class HugePagesTests
{
    [Fact]
    public void Only_whole_pages_of_writable_anonymous_memory_are_collapsed()
    {
        string[] maps =
        [
            "7f0000001000-7f0000601000 rw-p 00000000 00:00 0 ",
            "7f0000601000-7f0001000000 ---p 00000000 00:00 0 ",
            "7f0001000000-7f00011ff000 rw-p 00000000 00:00 0 ",
            "7f0002000000-7f0002400000 rw-p 00000000 fe:00 4711   /opt/failover/libcoreclr.so",
            "7ffc00000000-7ffc00800000 rw-p 00000000 00:00 0      [stack]",
        ];

        Assert.Equal([0x7f0000200000, 0x7f0000400000], HugePages.Candidates(maps));
    }
}
