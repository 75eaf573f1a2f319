using System.Diagnostics;
using Failover.Core.Replication;

namespace Failover.Storage;

/// <summary>The writer thread, which alone uses the files and the fields here.</summary>
internal sealed partial class NodeStore
{
    private readonly Dictionary<PartitionId, StoreSession> _open = [];

    /// <summary>The operations of partitions that wait for a snapshot to be installed.</summary>
    private readonly Dictionary<PartitionId, List<StoreOperation>> _held = [];

    /// <summary>Where each replica's log ends after the next commit.</summary>
    private readonly Dictionary<StoreSession, Position> _toReport = [];

    /// <summary>Requests that the next commit completes.</summary>
    private readonly List<StoreOperation.Request> _toComplete = [];
    private StorageException? _failure;

    private void Run()
    {
        List<StoreOperation> batch = [];
        while (Take(ref batch))
        {
            foreach (var operation in batch)
                Dispatch(operation);
            TryCommit(listAll: batch.Count == 0);
            batch.Clear();
        }
        TryCommit(listAll: true, isClosing: true);
    }

    private void Dispatch(StoreOperation operation)
    {
        var (session, partition) = (operation.Session, operation.Session.Partition);
        if (operation.What is StoreOperation.Installed && _held.Remove(partition, out var waiting))
        {
            Dispatch(operation);
            waiting.ForEach(Dispatch);
        }
        else if (_held.Count > 0 && _held.TryGetValue(partition, out var held))
        {
            held.Add(operation);
        }
        else if ((_failure ?? session.Failure) is { } failure)
        {
            RequestOf(operation)?.Done.TrySetException(failure);
        }
        else
        {
            try
            {
                Perform(operation);
            }
            // The owners must learn of any failure. An unhandled exception would end the voter too.
            catch (Exception e)
            {
                var cause = FailAll(e);
                RequestOf(operation)?.Done.TrySetException(cause);
            }
        }
    }

    private void Perform(StoreOperation operation)
    {
        var (session, partition) = (operation.Session, operation.Session.Partition);
        var isOpen = _open.GetValueOrDefault(partition) == session;
        switch (operation.What)
        {
            case LogEntry[] entries when isOpen:
                Append(session, entries, operation.Committed);
                break;
            case LogMark truncation when isOpen:
                _files.Add(partition, truncation);
                _toReport[session] = operation.Tail;
                break;
            case Snapshot snapshot when isOpen:
                StartInstall(session, snapshot);
                break;
            case StoreOperation.Installed { Failure: { } failure }:
                Fail(session, failure);
                break;
            case StoreOperation.Installed installed:
                CommitRecords();
                installed.Job.Finish();
                _toReport[session] = operation.Tail;
                break;
            case StoreOperation.Checkpoint checkpoint when isOpen:
                StartCheckpoint(session, checkpoint);
                break;
            case StoreOperation.Written written:
                CommitRecords();
                if (written.Job.Finish())
                    _toComplete.Add(written.Checkpoint);
                else
                    written.Checkpoint.Done.SetResult(false);
                break;
            case StoreOperation.Open request:
                Open(session, request);
                break;
            case StoreOperation.Close when isOpen:
                _open.Remove(partition);
                break;
            case StoreOperation.Delete request:
                CommitRecords();
                _open.Remove(partition);
                _files.Delete(partition);
                _toComplete.Add(request);
                break;
            default:
                Invariant.Holds(!isOpen);
                RequestOf(operation)?.Done.SetResult(false);
                break;
        }

        if (operation.What is StoreOperation.Written or StoreOperation.Installed && isOpen)
            session.BytesSinceSnapshot = _files.BytesSinceSnapshot(partition);
    }

    private void Append(StoreSession session, LogEntry[] entries, long committed)
    {
        for (var i = 0; i < entries.Length; i++)
        {
            if (_files.PendingBytes >= _groupBytes)
                Commit();
            _files.Add(session.Partition, entries[i]);
            if (i == entries.Length - 1 || _files.PendingBytes >= _groupBytes)
                _toReport[session] = entries[i].Position;
        }
        if (committed > 0)
            _files.Add(session.Partition, new LogMark(IsTruncation: false, committed));
    }

    private void Open(StoreSession session, StoreOperation.Open request)
    {
        // Earlier operations on the partition must be durable, above all a deletion, which decides the id.
        Commit();
        request.Load = _files.Load(session.Partition);
        _open[session.Partition] = session;
        session.BytesSinceSnapshot = _files.BytesSinceSnapshot(session.Partition);
        session.InitialSnapshotBytes = _files.SnapshotBytes(session.Partition);
        request.Done.SetResult(true);
    }

    private void StartInstall(StoreSession session, Snapshot snapshot)
    {
        CommitRecords();
        var job = _files.Install(session.Partition, snapshot);
        _held[session.Partition] = [];
        _installs.Run(job.Write, failure =>
        {
            snapshot.Entries.Unpin();
            Post(new(session, new StoreOperation.Installed(job, failure), snapshot.At));
        });
    }

    private void StartCheckpoint(StoreSession session, StoreOperation.Checkpoint request)
    {
        CommitRecords();
        var job = _files.Checkpoint(session.Partition, request.Snapshot, request.Tail);
        _checkpoints.Run(job.Write, failure =>
        {
            request.Snapshot.Entries.Unpin();
            if (failure is null)
                Post(new(session, new StoreOperation.Written(job, request)));
            else if (failure is OperationCanceledException)
                request.Done.SetResult(false);
            else
                request.Done.SetException(failure);
        });
    }

    /// <summary>Checkpoints a replica that nobody has open, or it would keep the log alive for ever.</summary>
    private void CheckpointClosed(PartitionId partition)
    {
        var session = _open[partition] = new StoreSession(partition, null);
        var load = _files.Load(partition);
        _checkpoints.Run(
            () =>
            {
                var recovered = load();
                var tail = new StoreTail(recovered).Checkpoint(recovered.Snapshot.At);
                var request = new StoreOperation.Checkpoint(recovered.Snapshot, tail);
                request.Done.Task.ContinueWith(_ => Close(), TaskScheduler.Default);
                Post(new(session, request));
            },
            failure =>
            {
                // The next segment brings another attempt.
                if (failure is not null)
                    Close();
            }
        );

        void Close() => Post(new(session, new StoreOperation.Close()));
    }

    private void CommitRecords()
    {
        if (_files.PendingBytes > 0)
            Commit();
    }

    private void TryCommit(bool listAll, bool isClosing = false)
    {
        if (_failure is not null)
            return;
        try
        {
            Commit(listAll);
            if (_files.HasObsolete)
                EraseObsolete(all: isClosing);
            foreach (var partition in _files.TakeLaggards().Where(p => !_held.ContainsKey(p)))
            {
                if (_open.TryGetValue(partition, out var session))
                    session.Callbacks?.CheckpointDue?.Invoke();
                else
                    CheckpointClosed(partition);
            }
        }
        catch (Exception e)
        {
            FailAll(e);
        }
    }

    private void Commit(bool listAll = false)
    {
        var (started, hasRecords) = (Stopwatch.GetTimestamp(), _files.PendingBytes > 0);
        _disk.BeginCommit();
        _files.Commit(listAll);
        _disk.EndCommit();
        var elapsed = Stopwatch.GetElapsedTime(started);
        foreach (var (session, tail) in _toReport)
        {
            session.BytesSinceSnapshot = _files.BytesSinceSnapshot(session.Partition);
            session.Callbacks!.Persisted(tail);
        }

        if (_toReport.Count > 0)
            _callbacks.Reported?.Invoke();
        _toReport.Clear();
        if (hasRecords)
            _callbacks.Synced?.Invoke(elapsed);
        CollectGarbage();
    }

    /// <summary>It counts as a commit, so that a disk that hangs here is noticed.</summary>
    private void EraseObsolete(bool all)
    {
        _disk.BeginCommit();
        _files.EraseObsolete(all);
        _disk.EndCommit();
        CollectGarbage();
    }

    /// <summary>Deleting a large file takes longer than a group may wait, so a worker does it.</summary>
    private void CollectGarbage()
    {
        var garbage = _files.TakeGarbage();
        if (garbage.Length + _toComplete.Count == 0)
            return;
        StoreOperation.Request[] requests = [.. _toComplete];
        _toComplete.Clear();
        // What cannot be deleted now is deleted by the next start.
        _installs.Run(
            () => Array.ForEach(garbage, _disk.DeleteGradually),
            _ => Array.ForEach(requests, request => request.Done.SetResult(true))
        );
    }

    private StorageException FailAll(Exception cause)
    {
        if (_failure is not null)
            return _failure;
        _failure = Wrapped(cause);
        _disk.EndCommit();
        foreach (var session in _open.Values.ToArray())
            Fail(session, _failure);
        _toComplete.ForEach(request => request.Done.TrySetException(_failure));
        return _failure;
    }

    private void Fail(StoreSession session, Exception cause)
    {
        _open.Remove(session.Partition);
        _toReport.Remove(session);
        session.Failure = Wrapped(cause);
        session.Callbacks?.Failed(session.Failure);
    }

    private static StorageException Wrapped(Exception e) =>
        e as StorageException ?? new StorageException("write", "the log", e.Message, e);
}
