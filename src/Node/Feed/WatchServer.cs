using System.Diagnostics;
using Akka.Actor;

namespace Failover.Node.Feed;

/// <summary>Serves other nodes' watches from this node's replicas.</summary>
/// <remarks>
/// The watching node pulls, so a slow consumer holds nothing but its session. It never repeats a request: after a lost message it opens a
/// new session at its bookmarks.
/// </remarks>
internal sealed class WatchServer : ReceiveActor
{
    public const string Name = "watches";

    /// <summary>The longest that a request waits for events.</summary>
    public static readonly TimeSpan HoldFor = TimeSpan.FromSeconds(6);

    public WatchServer(Func<WatchRequest, LocalWatch> open) =>
        Receive<WatchMessage>(message =>
        {
            var name = $"{message.Session:x}";
            var session = Context.Child(name);
            if (message.Step == WatchStep.Open && session.IsNobody())
            {
                var watch = open(WatchCodec.DecodeRequest(message.Payload));
                var stream = new WatchStream(null, [], watch.Read, CancellationToken.None);
                session = Context.ActorOf(ActorProps.Of<Session>(stream), name);
            }

            if (!session.IsNobody())
                session.Forward(message);
            else if (message.Step != WatchStep.Close)
                Sender.Tell(message with { Step = WatchStep.Close });
        });

    protected override SupervisorStrategy SupervisorStrategy() => Akka.Actor.SupervisorStrategy.StoppingStrategy;

    private sealed class Session : ReceiveActor
    {
        /// <summary>Bounds a batch, except for its last event, and each message.</summary>
        private const int PartBytes = 128 << 10;

        private static readonly TimeSpan AbandonedAfter = TimeSpan.FromSeconds(70);

        /// <summary>A reply is sent after this time even if it is empty, so that the peer keeps waiting for a very large value.</summary>
        private static readonly TimeSpan RenderFor = TimeSpan.FromMilliseconds(100);

        private readonly WatchStream _stream;
        private readonly PackedBuffer _batch = new(maxRetainedBytes: 1024);
        private ReadOnlyMemory<byte> _unsent;

        /// <summary>The rest of the batch's last event, if its value is large.</summary>
        private IEnumerator<Bytes>? _pieces;
        private bool _hasEnded;

        public Session(WatchStream stream)
        {
            _stream = stream;
            SetReceiveTimeout(AbandonedAfter);
            Receive<WatchMessage>(_ => Context.Stop(Self), message => message.Step == WatchStep.Close);
            ReceiveAsync<WatchMessage>(Reply);
            Receive<ReceiveTimeout>(_ => Context.Stop(Self));
        }

        protected override void PostStop() => _ = _stream.DisposeAsync().AsTask();

        private async Task Reply(WatchMessage request)
        {
            if (_unsent.IsEmpty && !_hasEnded)
                _unsent = _pieces is null ? await NextBatch() : NextPieces(_pieces);
            var part = _unsent[..Math.Min(PartBytes, _unsent.Length)];
            _unsent = _unsent[part.Length..];
            var step = _unsent.IsEmpty && _pieces is null ? WatchStep.Events : WatchStep.Part;
            Sender.Tell(new WatchMessage(request.Session, step, new Bytes(part)));
        }

        private async Task<ReadOnlyMemory<byte>> NextBatch()
        {
            await ((Task)_stream.Ready.WaitAsync(HoldFor)).ConfigureAwait(
                ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
            );
            while (!_hasEnded && _batch.Length < PartBytes && _stream.Ready.IsCompleted)
            {
                var next = await _stream.Take();
                if (next is FeedEvent.Change { Value: { Collection.Size: > PartBytes } value } change)
                    return NextPieces(WatchCodec.InPieces(change, value).GetEnumerator());
                WatchCodec.Write(_batch, next);
                _hasEnded = next is FeedEvent.Interrupted;
            }
            return _batch.Take().Memory;
        }

        private ReadOnlyMemory<byte> NextPieces(IEnumerator<Bytes> pieces)
        {
            var (started, hasMore) = (Stopwatch.GetTimestamp(), true);
            while (
                _batch.Length < PartBytes / 2
                && Stopwatch.GetElapsedTime(started) < RenderFor
                && (hasMore = pieces.MoveNext())
            )
                _batch.Add(pieces.Current.Span);
            _pieces = hasMore ? pieces : null;
            return _batch.Take().Memory;
        }
    }
}
