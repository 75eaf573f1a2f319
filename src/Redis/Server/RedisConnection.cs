using System.Net;
using Failover.Transport.Clients;

namespace Failover.Redis.Server;

/// <summary>One client's buffers and flow control, on the event loop.</summary>
/// <remarks>
/// While replies wait for the client, nothing is executed, but requests are still read: a blocking client sends its whole
/// pipeline before it reads. While requests wait for a primary, reading pauses instead.
/// </remarks>
internal sealed class RedisConnection : IClientProtocol, IThreadPoolWorkItem
{
    private const int MaxReadAhead = 128 * 1024;
    private const int MaxDeferredBytes = 2048;
    private const int MaxMessageWrites = 16;

    /// <summary>Removing more subscriptions would hold up the event loop.</summary>
    private const int MaxInlineTopics = 1000;

    /// <summary>An array's header, and its place in the queue.</summary>
    private const int ChunkOverhead = 32;

    private readonly RedisServer _server;
    private readonly IClientLink _link;
    private readonly RedisClient _client;
    private readonly Pipeline _pipeline;
    private readonly Dispatcher _dispatcher;
    private readonly Queue<byte[]> _backlog = new();
    private readonly PackedBuffer _output = new(PackedBuffer.PerClient) { IsPooled = true };
    private RequestParser _parser;
    private long _backlogBytes;
    private int _sent;
    private int _peakOutput;
    private bool _isScheduled;
    private bool _isBlocked;
    private bool _hasInputEnded;
    private bool _isClosed;

    /// <summary>The error that the client receives last.</summary>
    private string? _farewell;

    public RedisConnection(RedisServer server, IClientLink link, EndPoint? remote = null, EndPoint? local = null)
    {
        (_server, _link) = (server, link);
        _parser = new RequestParser(server.Options.Limits.BodyBytes);
        _client = new RedisClient(Schedule, () => link.IsEnding)
        {
            Id = server.NextClientId(),
            Credential = server.Options.InitialCredential,
            Address = $"{remote}",
            LocalAddress = $"{local}",
            Slots = server.Formation.Slots,
        };
        _pipeline = new Pipeline(server, _client, Schedule);
        _dispatcher = new Dispatcher(server, _client, _pipeline);
        server.Loop.Post(() =>
        {
            _client.Presence.Arrive(link.AgeOfEndedInput);
            server.Clients.Add(this);
        });
    }

    public RedisClient Client => _client;

    /// <summary>The bytes that this client holds, as last reported to <see cref="ClientRegistry"/>.</summary>
    public long Held { get; private set; }

    /// <summary>The memory fields of <c>CLIENT LIST</c>. Unlike <see cref="Held"/>, the total includes the buffers' free space.</summary>
    public string DescribeMemory()
    {
        // Redis has a fixed reply buffer, and counts only the excess in omem.
        var unsent = _output.Length - _sent;
        var inBuffer = Math.Min(unsent, PackedBuffer.PerClient);
        var input = _parser.Buffered + _backlogBytes;
        var total = input + _parser.Free + _pipeline.Units.Capacity + _output.Capacity + _client.HeldBytes;
        return $"qbuf={input} qbuf-free={_parser.Free} argv-mem={_pipeline.Units.Length} multi-mem={_client.Transaction.Bytes} "
            + $"rbs={_output.Capacity} rbp={_peakOutput} obl={inBuffer} oll={_client.UnsentMessages + (unsent > inBuffer ? 1 : 0)} "
            + $"omem={unsent - inBuffer + _client.UnsentMessageBytes} tot-mem={total} events={(_isBlocked ? "rw" : "r")}";
    }

    public void Received(ReadOnlySpan<byte> bytes)
    {
        (_hasInputEnded, _client.ActiveAt) = (_hasInputEnded || bytes.IsEmpty, Environment.TickCount64);
        if (_hasInputEnded)
            _client.Presence.Depart();
        if (!_client.IsLeaving && _backlog.Count == 0 && _parser.Buffered < MaxReadAhead)
        {
            _parser.Append(bytes);
        }
        else if (!_client.IsLeaving)
        {
            _backlog.Enqueue(bytes.ToArray());
            _backlogBytes += bytes.Length + ChunkOverhead;
        }

        Schedule();
    }

    public void Writable()
    {
        _isBlocked = false;
        Schedule();
    }

    /// <summary>The writes that have been read still execute, as in Redis: a client may write and close without reading.</summary>
    public void Broken()
    {
        (_client.IsBroken, _hasInputEnded, _isBlocked) = (true, true, false);
        _client.Presence.Depart(isClosed: true);
        _link.Close();
        Schedule();
    }

    /// <summary>Executes no further request, and closes after the pending replies.</summary>
    public void Dismiss(string? error = null)
    {
        (_client.IsLeaving, _farewell, _backlogBytes, _parser) = (true, error, 0, new RequestParser(0));
        _backlog.Clear();
        _client.Presence.Depart(_isClosed);
        Schedule();
    }

    /// <summary>Frees its memory. A reply cannot be cut short, so a client that holds mostly output is disconnected without an error.</summary>
    public void Evict(string error)
    {
        if (_client.IsLeaving || _output.Length > Held / 2)
        {
            Close();
            return;
        }

        _client.DropMessages();
        Dismiss(error);
        Account();
    }

    public void Close()
    {
        if (_isClosed)
            return;
        _isClosed = true;
        Dismiss();
        _output.Clear();
        _server.Clients.Remove(this);
        _link.Close();
    }

    void IThreadPoolWorkItem.Execute()
    {
        Interlocked.Exchange(ref _isScheduled, false);
        try
        {
            if (!_isClosed)
                Advance();
            else if (!_pipeline.IsWaiting)
                CleanUp();
        }
        catch
        {
            Close();
            throw;
        }
    }

    /// <summary>Any thread may call it.</summary>
    private void Schedule()
    {
        if (!Interlocked.Exchange(ref _isScheduled, true))
            _server.Loop.Execute(this);
    }

    /// <summary>At most one round, so that clients take turns.</summary>
    private void Advance()
    {
        if (_client.IsLagging && !_client.IsLeaving)
            Evict($"ERR more than {RedisClient.MaxMessageBytes >> 20} MiB of messages are unread");
        if (!_pipeline.IsWaiting)
            _pipeline.Drain(_output, _client.UsesResp3);
        var mayHaveMore = !_pipeline.IsEmpty;
        Flush();
        if (!_pipeline.IsWaiting && !_isBlocked && !_isClosed)
        {
            if (_pipeline.IsEmpty)
                mayHaveMore = SendMessages() | Fill();
            _pipeline.Drain(_output, _client.UsesResp3);
            if (!_pipeline.IsEmpty)
                _pipeline.Send();
            if (!_pipeline.IsWaiting)
                Finish(mayHaveMore);
        }

        // A blocking command holds back neither earlier replies nor messages, and must notice a disconnect.
        if (_client.IsAwaitingKeys && !_isBlocked)
        {
            // The earlier replies may begin or end a subscription, so they go first.
            if (_pipeline.IsAtLastRequest && _client.WriteMessages(_output))
                Schedule();
            Flush();
        }

        if (_isClosed)
            return;
        _link.IsReading = !_hasInputEnded && (_isBlocked || _backlog.Count == 0 || _client.IsAwaitingKeys);
        Account();
        _server.Clients.Enforce();
    }

    /// <summary>A subscriber that reads must keep up with several publishers, each of which has a turn of its own.</summary>
    /// <returns>Whether more may be queued.</returns>
    private bool SendMessages()
    {
        for (var writes = 1; _client.WriteMessages(_output); writes++)
        {
            Flush();
            if (_isBlocked || writes == MaxMessageWrites)
                return true;
        }

        return false;
    }

    private void Finish(bool mayHaveMore)
    {
        _pipeline.Drain(_output, _client.UsesResp3);
        if (_pipeline.IsEmpty && _farewell is { } error)
        {
            Reply.Error(error).WriteTo(_output, isResp3: false);
            _farewell = null;
        }

        // The next round sends a short reply, after the other ready clients' requests. A burst of sends costs less CPU time.
        if (_output.Length is > 0 and <= MaxDeferredBytes)
        {
            Schedule();
            return;
        }

        Flush();
        if (_isBlocked)
            return;
        if (mayHaveMore || !_pipeline.IsEmpty)
            Schedule();
        else if (_client.IsLeaving || _hasInputEnded)
            Close();
    }

    /// <returns>Whether complete requests may remain.</returns>
    private bool Fill()
    {
        try
        {
            for (var requests = 0; !_client.IsLeaving; )
            {
                if (_pipeline.IsFull || requests > 4096)
                    return true;
                if (_parser.TryTake(_client.IsAuthenticated, out var request))
                {
                    requests++;
                    _dispatcher.Dispatch(request);
                }
                else if (_backlog.TryDequeue(out var chunk))
                {
                    _backlogBytes -= chunk.Length + ChunkOverhead;
                    _parser.Append(chunk);
                }
                else
                {
                    break;
                }
            }
        }
        catch (FormatException malformed)
        {
            Dismiss($"ERR Protocol error: {malformed.Message}");
        }

        return false;
    }

    private void Flush()
    {
        if (_isBlocked || _output.Length == 0 || _isClosed)
            return;
        _peakOutput = Math.Max(_peakOutput, _output.Length);
        _sent = _client.IsBroken ? _output.Length : _sent + _link.Send(_output.Written.Span[_sent..]);
        _isBlocked = _sent < _output.Length;
        if (_isBlocked)
            return;
        _output.Clear();
        _sent = 0;
    }

    /// <summary>Committed scripts still publish their messages, and a task in flight may have subscribed.</summary>
    private void CleanUp()
    {
        _pipeline.Drain(new PackedBuffer(), isResp3: false);
        if (_client.Topics.Count <= MaxInlineTopics)
            _server.PubSub.Leave(_client);
        else
            ThreadPool.QueueUserWorkItem(_server.PubSub.Leave, _client, preferLocal: false);
    }

    private void Account()
    {
        var held =
            _parser.Buffered
            + _backlogBytes
            + _output.Length
            + _pipeline.Units.Length
            + (_client.IsLeaving ? 0 : _client.HeldBytes);
        _server.Clients.Held += held - Held;
        Held = held;
    }
}
