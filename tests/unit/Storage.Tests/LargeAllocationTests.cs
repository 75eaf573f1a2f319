namespace Failover.Storage.Tests;

/// <summary>A retry collects the whole heap, which would pause other tests.</summary>
[CollectionDefinition(nameof(LargeAllocationTests), DisableParallelization = true)]
[Collection(nameof(LargeAllocationTests))]
public sealed class LargeAllocationTests : ReplicaStoreStories
{
    [Fact]
    public void A_store_opens_although_the_runtime_refuses_a_segment_until_a_full_collection()
    {
        Open();
        Store.Append(StorageSamples.Entries(1, 1, 3), committed: 3);
        PersistedUntil(StorageSamples.At(1, 3));
        long? refusedAt = null;
        Disk.Read = path =>
        {
            var collection = GC.GetGCMemoryInfo(GCKind.FullBlocking).Index;
            if (
                path.EndsWith(LogSegment.Extension, StringComparison.Ordinal)
                && collection == (refusedAt ??= collection)
            )
                throw new InsufficientMemoryException();
        };

        var recovered = Reopen();

        Assert.NotNull(refusedAt);
        Assert.Equal(StorageSamples.At(1, 3), recovered.Entries[^1].Position);
    }

    [Fact]
    public void A_heap_that_is_really_full_fails_the_read_after_one_retry()
    {
        Open();
        Store.Append(StorageSamples.Entries(1, 1, 3), committed: 3);
        PersistedUntil(StorageSamples.At(1, 3));
        var attempts = 0;
        Disk.Read = _ =>
        {
            attempts++;
            throw new InsufficientMemoryException();
        };

        Assert.Throws<InsufficientMemoryException>(() =>
            Disk.ReadAll(Disk.List("/data/store", LogSegment.Extension).First())
        );
        Assert.Equal(2, attempts);
    }
}
