using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Failover.Core;

/// <summary>Asserts conditions that only a bug can break. Enabled in release builds too: a node stops serving rather than guess.</summary>
internal static class Invariant
{
    /// <exception cref="InvariantViolatedException">The condition is false.</exception>
    public static void Holds(
        [DoesNotReturnIf(false)] bool condition,
        [CallerArgumentExpression(nameof(condition))] string? what = null
    )
    {
        if (!condition)
            throw new InvariantViolatedException(what ?? "unnamed");
    }
}

/// <summary>Indicates a bug. The caller must stop using the state machine.</summary>
internal sealed class InvariantViolatedException(string what) : Exception($"Invariant violated: {what}");
