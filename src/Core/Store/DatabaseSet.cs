namespace Failover.Core.Store;

/// <summary>Some of the Redis databases. It never includes the tables of <see cref="ReservedKeys"/>.</summary>
/// <param name="Bits">Bit N stands for database N.</param>
internal readonly record struct DatabaseSet(long Bits)
{
    public static DatabaseSet All { get; } = new((1L << Databases.Count) - 1);

    public IEnumerable<int> Numbers => Enumerable.Range(0, Databases.Count).Where(Contains);

    public static DatabaseSet Of(int database) => new(1L << database);

    public bool Contains(int table) => table < Databases.Count && (Bits & (1L << table)) != 0;
}
