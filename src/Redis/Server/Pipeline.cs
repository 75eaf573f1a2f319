using System.Runtime.InteropServices;
using Failover.Redis.Execution;
using Failover.Redis.Routing;
using Failover.Redis.Statistics;

namespace Failover.Redis.Server;

/// <summary>One connection's unanswered requests. Consecutive units travel to their primary together, and replies leave in order.</summary>
/// <remarks>Used on the event loop only. It is filled while idle, then drained in rounds.</remarks>
/// <param name="wake">Called when a round has ended.</param>
internal sealed class Pipeline(RedisServer server, RedisClient client, Action wake)
{
    /// <summary>Requests per round. Each may bring one large reply.</summary>
    public const int MaxFanOut = 16;
    private const int MaxBytes = 64 * 1024;
    private const int MaxSlots = 1024;

    /// <summary>The size of the replies that may wait for those of an earlier partition.</summary>
    private const int MaxBacklogBytes = 256 * 1024;

    /// <summary>How long one call may publish. Each message is compared with every pattern, and queued for every subscriber.</summary>
    private static readonly TimeSpan MaxPublishTime = TimeSpan.FromMilliseconds(1);

    private readonly List<Slot> _slots = [];
    private int _head;
    private int _inFlight;

    /// <summary>False if the slots may predate the node's join. Their partitions are then guesses, which may differ for one key.</summary>
    private bool _mayFanOut = server.Formation.HasJoined;

    private struct Slot
    {
        /// <summary>The unit in <see cref="Units"/>; empty if the client's node replies.</summary>
        public int Start,
            End;
        public int Partition;
        public Overlap Overlap;
        public bool IsAnswered;
        public Reply? Local;
        public CommandUnitReply Remote;
        public Call Call;

        /// <summary>The array with the replies of a local read that ends with this slot. It is reused once they are written.</summary>
        public byte[]? Buffer;

        /// <summary>Runs on the thread pool, after all earlier slots.</summary>
        public Func<Task<Reply>>? Task;

        /// <summary>The task changes nothing that parsing depends on.</summary>
        public bool IsTransparent;

        /// <summary>Instead of a unit, it has a channel and a message, which are published after all earlier slots.</summary>
        public bool IsMessage;
    }

    /// <summary>Write a unit here, then call <see cref="AddUnit"/>.</summary>
    public PackedBuffer Units { get; } = new(PackedBuffer.PerClient) { IsPooled = true };

    public CallTracker Calls { get; } = new(server.Statistics);

    public int Count => _slots.Count;
    public bool IsEmpty => _slots.Count == 0;
    public bool IsWaiting => _inFlight > 0;
    public bool IsAtLastRequest => _head == _slots.Count - 1;

    /// <summary>A task may change the client's state, so nothing is parsed after it.</summary>
    public bool IsFull =>
        Units.Length >= MaxBytes || _slots.Count >= MaxSlots || Slots is [.., { Task: not null, IsTransparent: false }];

    public bool EndsWithTransparentTask => Slots is [.., { IsTransparent: true }];

    private Span<Slot> Slots => CollectionsMarshal.AsSpan(_slots);

    public void AddUnit(int start, int partition, Overlap overlap) =>
        _slots.Add(
            new Slot
            {
                Start = start,
                End = Units.Length,
                Partition = partition,
                Overlap = overlap,
            }
        );

    public void AddMessage(Bytes channel, Bytes message)
    {
        var start = Units.Length;
        Units.Write(channel);
        Units.Write(message);
        _slots.Add(
            new Slot
            {
                Start = start,
                End = Units.Length,
                IsMessage = true,
            }
        );
    }

    public void Add(Reply reply) => _slots.Add(new Slot { Local = reply, IsAnswered = true });

    public void Add(Func<Task<Reply>> task, bool isTransparent = false) =>
        _slots.Add(new Slot { Task = task, IsTransparent = isTransparent });

    /// <summary>Counts the last slot's reply as that of this call.</summary>
    public void Track(Call call) => Slots[^1].Call = call;

    /// <summary>Publishes the messages and writes the replies that are next in order.</summary>
    public void Drain(PackedBuffer output, bool isResp3)
    {
        for (long? publishingSince = null; _head < _slots.Count; _head++)
        {
            ref var slot = ref Slots[_head];
            if (slot.IsMessage && MayPublish(ref publishingSince))
                Publish(ref slot);
            if (slot is not { IsAnswered: true, Remote.Status: UnitStatus.Done })
                break;
            var start = output.Length;
            if (slot.Local is { } local)
            {
                local.WriteTo(output, isResp3);
            }
            else
            {
                output.Add(slot.Remote.Body.Span);
                server.Complete(slot.Remote, client);
                if (slot.Buffer is { } buffer)
                    LargeBuffers.Return(buffer);
                (slot.Remote, slot.Buffer) = (default, null);
            }

            Calls.End(slot.Call, output.Written.Span[start..], _slots.Count);
        }

        if (_head < _slots.Count)
            return;
        _slots.Clear();
        _slots.Capacity = Math.Min(_slots.Capacity, MaxSlots / 4);
        Units.Clear();
        Calls.Clear();
        (_head, _mayFanOut) = (0, _mayFanOut || server.Formation.HasJoined);
    }

    /// <summary>Starts the next round, after <see cref="Drain"/>. Local reads complete at once.</summary>
    public void Send()
    {
        var (head, first) = (_head, Slots[_head]);
        if (first.Task is { } task)
            RunTask(head, task);
        else if (first.IsMessage)
            AwaitRoom(server.PubSub.Outbox.Room);
        else if (first.IsAnswered)
            RunAlone(head, UnitRouter.PartitionIn(first.Remote));
        // Before the node has joined, each unit is a request. Concurrent ones could overtake each other.
        else if (!server.Formation.HasJoined)
            RunAlone(head, first.Partition);
        else
            SendRound(first);
    }

    private bool MayPublish(ref long? since)
    {
        var (time, isFirst) = (server.Statistics.Time, since is null);
        since ??= time.GetTimestamp();
        return server.PubSub.Outbox.Room.IsCompleted && (isFirst || time.GetElapsedTime(since.Value) < MaxPublishTime);
    }

    private void Publish(ref Slot slot)
    {
        var reader = new PackedReader(Units.Written[slot.Start..slot.End]);
        var count = server.PubSub.Publish(reader.ReadText(), reader.ReadText());
        (slot.Local, slot.IsAnswered) = (Reply.Integer(count), true);
    }

    private void AwaitRoom(Task room)
    {
        if (room.IsCompleted)
            return;
        _inFlight++;
        room.ContinueWith(_ => server.Loop.Post(Completed), TaskScheduler.Default);
    }

    /// <summary>Units of the first one's partition travel in one request, which keeps their order, so they need not overlap.</summary>
    private void SendRound(in Slot first)
    {
        var (end, run, overlaps, fansOut, backlog) = (_head, new OverlapRun(first.Overlap), _mayFanOut, false, 0L);
        for (; end < _slots.Count && Slots[end] is { Task: null, IsMessage: false }; end++)
        {
            ref var slot = ref Slots[end];
            if (slot.Local is not null)
                continue;
            overlaps = overlaps && run.TryAdd(slot.Overlap);
            backlog += slot.Remote.Body.Length;
            if (!overlaps && (fansOut || slot.Partition != first.Partition))
                break;
            fansOut |= slot.Partition != first.Partition;
        }

        if (!fansOut || backlog > MaxBacklogBytes)
        {
            Submit(first.Partition, end);
            return;
        }

        var sent = new HashSet<int>();
        for (var i = _head; i < end && sent.Count < MaxFanOut; i++)
        {
            if (!Slots[i].IsAnswered && sent.Add(Slots[i].Partition))
                Submit(Slots[i].Partition, end);
        }
    }

    private void Submit(int partition, int end)
    {
        var (payload, isReadOnly) = (server.Scratch, true);
        payload.Clear();
        client.CallerFor(server.Formation).WriteTo(payload);
        var units = Units.Written.Span;
        foreach (ref var slot in Slots[_head..end])
        {
            if (slot.IsAnswered || slot.Partition != partition)
                continue;
            payload.Add(units[slot.Start..slot.End]);
            isReadOnly &= !slot.Overlap.Writes;
        }

        if (isReadOnly && server.Formation.TryRead(partition, new Bytes(payload.Written)) is { } replies)
        {
            if (
                Answer(partition, end, replies.Memory, null) is { } last
                && MemoryMarshal.TryGetArray(replies.Memory, out var slice)
            )
                Slots[last].Buffer = slice.Array;
        }
        else
        {
            Forward(partition, end, new Command.Execute(payload.Take(), isReadOnly));
        }
    }

    private void Forward(int partition, int end, Command.Execute request)
    {
        _inFlight++;
        if (!request.IsReadOnly)
            client.Presence.BeginWait();
        Action<Bytes, Failure?> done = (replies, failure) =>
        {
            Answer(partition, end, replies.Memory, failure);
            Completed();
        };
        if (!server.Reads.TryAdd(partition, request, done))
            server.Formation.Submit(partition, request, done, request.IsReadOnly ? null : client.Presence.OfPipeline);
    }

    /// <returns>The last slot that it has answered; null if a reply has messages, which subscribers may keep.</returns>
    private int? Answer(int partition, int end, ReadOnlyMemory<byte> replies, Failure? failure)
    {
        var (last, hasMessages) = (default(int?), false);
        for (var i = _head; i < end && (failure is not null || !replies.IsEmpty); i++)
        {
            ref var slot = ref Slots[i];
            if (slot.IsAnswered || slot.Partition != partition)
                continue;
            slot.Remote = failure is null
                ? CommandUnitReply.Take(ref replies)
                : CommandUnitReply.Of(Reply.Error(failure.Error(slot.Overlap.Writes)));
            (slot.IsAnswered, last, hasMessages) = (true, i, hasMessages || slot.Remote.Words.Length > 0);
        }

        return hasMessages ? null : last;
    }

    private void RunAlone(int index, int partition)
    {
        var slot = Slots[index];
        var encoded = Units.Written[slot.Start..slot.End].ToArray();
        RunTask(index, async () =>
        {
            await server.Router.Joined();
            var unit = client.CallerFor(server.Formation).Before(encoded);
            var reply = await server.Router.Run(unit, partition, slot.Overlap.Writes, client.Presence.OfPipeline);
            server.Complete(reply, client);
            return Reply.Encoded(reply.Body);
        });
    }

    private void RunTask(int index, Func<Task<Reply>> task)
    {
        _inFlight++;
        client.Presence.BeginWait();
        _ = Task.Run(async () =>
        {
            Reply reply;
            try
            {
                reply = await task();
            }
            catch (Exception failure)
            {
                reply = Reply.Error(
                    failure is ErrorReplyException ? failure.Message : $"ERR internal error: {failure.Message}"
                );
            }

            server.Loop.Post(() =>
            {
                Slots[index] = new Slot
                {
                    Local = reply,
                    IsAnswered = true,
                    Call = Slots[index].Call,
                };
                Completed();
            });
        });
    }

    private void Completed()
    {
        if (--_inFlight == 0)
            wake();
    }
}
