namespace Failover.Redis.Scripting;

/// <summary>Executes the commands of a script.</summary>
internal interface IScriptHost
{
    /// <summary>Seeds <c>math.random</c>. A host that needs repeatable runs overrides it.</summary>
    int Seed => Random.Shared.Next();

    /// <summary>Returns errors as replies. An exception aborts the script and reaches the engine's caller unchanged.</summary>
    /// <param name="words">At least one. The host may keep their bytes, but not the span.</param>
    Reply Call(ReadOnlySpan<Bytes> words);
}
