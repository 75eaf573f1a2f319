using Failover.Core.Consensus;

namespace Failover.Node.Heartbeats;

/// <summary>
/// The file <c>store/formation</c>, which is copied along with the store. Positions of two formations cannot be compared, so a foreign
/// replica could be mistaken for an up-to-date one.
/// </summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class StoreOwner
{
    private readonly NodeDirectory _directory;
    private readonly DurableFile _file;
    private readonly bool _hasStore;

    /// <exception cref="StorageException">The file cannot be read.</exception>
    public StoreOwner(NodeDirectory directory)
    {
        var store = new StoreLayout(directory.Root).Store;
        (_directory, _file) = (directory, directory.File(Path.Combine(store, "formation")));
        _hasStore = File.Exists(Catalog.PathIn(store));
        try
        {
            if (_hasStore && _file.Load() is { Length: 16 } id)
                Formation = new FormationId(new Guid(id));
        }
        catch (CorruptFileException)
        {
            // It is written again, as for the store of an older release.
        }
    }

    /// <summary>Null if the store does not name one.</summary>
    public FormationId? Formation { get; private set; }

    /// <exception cref="DataDirectoryException">The store names another formation.</exception>
    public void Require(FormationId formation)
    {
        if (Formation is { } other && other != formation)
            throw new DataDirectoryException(
                _directory.Root,
                $"its store belongs to formation {other}, but this node belongs to formation {formation}; move the store away, and the node resynchronizes"
            );
    }

    /// <summary>Does nothing if the store names a formation already.</summary>
    /// <exception cref="StorageException">The write failed.</exception>
    public void Claim(FormationId formation)
    {
        if (!_hasStore || Formation is not null)
            return;
        _file.Save(formation.Value.ToByteArray());
        Formation = formation;
    }

    /// <summary>Precedes a change of the node's formation, so that a crash never leaves two different ones.</summary>
    public void Release()
    {
        if (Formation is null)
            return;
        _directory.Disk.Delete(_file.Path);
        _directory.Disk.SyncDirectory(Path.GetDirectoryName(_file.Path)!);
        Formation = null;
    }
}
