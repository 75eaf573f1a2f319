using Failover.Core.Consensus;
using Failover.Core.Membership;

namespace Failover.Node.Heartbeats;

/// <summary>
/// The durable state of this node's voter: its votes, and the node's formation. Epochs and ballots of two formations cannot be compared, so
/// the data of one must never be mistaken for the other's. Only one thread may save at a time.
/// </summary>
internal sealed class AcceptorStore
{
    private readonly NodeDirectory _directory;
    private readonly DurableFile _votes;
    private readonly DurableFile _formation;
    private readonly StoreOwner _store;

    /// <exception cref="StorageException">A file cannot be read, or is damaged: a voter must not forget, so the node must not start.</exception>
    /// <exception cref="DataDirectoryException">The store belongs to another formation.</exception>
    public AcceptorStore(NodeDirectory directory)
    {
        _directory = directory;
        _votes = directory.File("acceptor");
        _formation = directory.File("formation");
        // Without the file, a new node cannot be distinguished from one whose disk was wiped.
        Votes = Load(_votes) is { } votes ? Decode(votes) : AcceptorState.Initial;
        Formation = Load(_formation) switch
        {
            null => null,
            { Length: 16 } id => new FormationId(new Guid(id)),
            { Length: var length } => throw new CorruptFileException(
                _formation.Path,
                0,
                $"invalid identity length ({length} bytes)"
            ),
        };
        _store = new StoreOwner(directory);
        // A node that has only a store belongs to that store's formation, and any other one rejects it.
        if (Formation is null && _store.Formation is { } owner)
            Save(_formation, (Formation = owner).Value.Value.ToByteArray());
        if (Formation is { } formation)
        {
            _store.Require(formation);
            _store.Claim(formation);
        }
    }

    /// <summary>The promises and the accepted state that were on disk at start-up.</summary>
    public AcceptorState Votes { get; }

    /// <summary>Null until this node has first learned a committed state.</summary>
    public FormationId? Formation { get; }

    /// <summary>The duration of the fsync in flight or of a recent one, whichever is longer. Any thread may read it.</summary>
    public TimeSpan SyncTime => _directory.Disk.LastSyncTime.AtLeast(_directory.Disk.SilentFor);

    /// <exception cref="StorageException">The write failed.</exception>
    public void Save(AcceptorState votes)
    {
        var content = StateCodec.Encode(votes);
        _directory.Disk.BeginCommit();
        try
        {
            // Release 0.4.0 would drop the newer fields of this state.
            if (votes.State?.Level >= ProtocolLevel.SafeDefaults)
                _directory.Upgrade(FileFormat.Level5);
            Save(_votes, content);
        }
        finally
        {
            _directory.Disk.EndCommit();
        }
    }

    /// <exception cref="StorageException">The write failed.</exception>
    public void Save(FormationId formation)
    {
        _store.Release();
        Save(_formation, formation.Value.ToByteArray());
        _store.Claim(formation);
    }

    /// <summary>These files rarely change, so one in an older format is rewritten at once.</summary>
    private byte[]? Load(DurableFile file)
    {
        var content = file.Load();
        if (content is not null && file.Found < _directory.Format)
            Save(file, content);
        return content;
    }

    private void Save(DurableFile file, byte[] content)
    {
        file.Format = _directory.Format;
        file.Save(content);
    }

    private AcceptorState Decode(byte[] votes)
    {
        try
        {
            return StateCodec.Decode(votes);
        }
        catch (InvalidDataException damaged)
        {
            throw new StorageException("read", _votes.Path, $"the stored votes cannot be decoded: {damaged.Message}");
        }
    }
}
