using Failover.Core.Store;

namespace Failover.Core.Tests.Replication;

public sealed class EntryWriterTests
{
    [Theory]
    [InlineData(0, 0)]
    [InlineData(300, 1)]
    [InlineData(EntryWriter.MaxPieceBytes + 1, long.MaxValue)]
    public void A_continuation_is_stored_like_the_equivalent_command(int bytes, long number)
    {
        var (changes, reply) = (new Bytes(new byte[bytes]), (Bytes)"+OK\r\n");
        var command = new Command.Effects(number / 2, changes, new CommandResult.Reply(reply), Continues: number);

        var entry = new EntryWriter().Write(Pos(3, 900), new Continuation(number / 2, changes, reply, number));

        Assert.Equal(new LogEntry(Pos(3, 900), command).Record.ToArray(), entry.Record.ToArray());
    }
}
