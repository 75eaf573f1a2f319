using Failover.Core.Consensus;
using Failover.Core.Membership;
using Failover.Node.Heartbeats;
using Microsoft.Extensions.Time.Testing;

namespace Failover.Node.Tests.Heartbeats;

public sealed class VoteWriterTests : Akka.TestKit.Xunit.TestKit
{
    private const int TooManyOpenFiles = 24;
    private const int InputOutputError = 5;

    private static readonly FormationId Formation = new(Guid.NewGuid());

    [Fact]
    public void A_save_is_retried_until_a_file_can_be_opened()
    {
        var (failure, stored) = SaveWhileOpensFail(TooManyOpenFiles);

        Assert.Null(failure);
        Assert.Equal(Formation, stored);
    }

    [Fact]
    public void Any_other_error_fails_the_save()
    {
        var (failure, stored) = SaveWhileOpensFail(InputOutputError);

        Assert.IsType<StorageException>(failure);
        Assert.Null(stored);
    }

    private (Exception? Failure, FormationId? Stored) SaveWhileOpensFail(int errno)
    {
        using var path = new TemporaryDirectory();
        var disk = new SimulatedDisk();
        using var directory = NodeDirectory.Open(path.Path, new NodeId("app1"), new FakeTimeProvider(), disk);
        using var writer = new VoteWriter(new AcceptorStore(directory), TestActor);
        var failures = 3;
        disk.Before = (operation, _) =>
        {
            if (operation == "open" && failures-- > 0)
                throw new IOException("cannot open", errno);
        };

        writer.Save(Formation);
        var written = ExpectMsg<VoteWriter.FormationWritten>();

        disk.Before = null;
        return (written.Failure, new AcceptorStore(directory).Formation);
    }
}
