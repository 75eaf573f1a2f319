using System.Text.Json;

namespace Failover.EndToEnd;

/// <summary>A monitor and two data nodes for every test that needs nothing special: a start takes seconds.</summary>
[CollectionDefinition(Name)]
public sealed class StandardFormation : IAsyncLifetime, ICollectionFixture<StandardFormation>
{
    public const string Name = "usual formation";
    public const string Entry = "monitor1";

    /// <summary>For whatever a formation does by itself.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(60);

    private LocalFormation _formation = null!;

    public async ValueTask InitializeAsync() => _formation = await LocalFormation.Start();

    public async ValueTask DisposeAsync() => await _formation.DisposeAsync();

    /// <summary>The formation with all nodes running and in sync, also after a test that broke it.</summary>
    public async Task<(LocalFormation Formation, JsonElement Cluster)> Whole() =>
        (_formation, await _formation.Whole(MaxWait));

    /// <summary>For what no node can be asked about. A program outside tells nobody when it is ready.</summary>
    public static async Task Until(Func<Task<bool>> condition, string what)
    {
        using var timeout = new CancellationTokenSource(MaxWait);
        while (!await condition())
        {
            Assert.False(timeout.IsCancellationRequested, $"never: {what}");
            await Task.Delay(20, CancellationToken.None);
        }
    }
}
