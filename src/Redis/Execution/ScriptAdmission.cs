using Failover.Redis.Commands;
using Failover.Redis.Scripting;

namespace Failover.Redis.Execution;

/// <summary>Decides for one run of a script which commands it may call, and whether it is a consumer that may use the reserve.</summary>
/// <remarks>
/// As in Redis, a script without flags is judged by its first write: one that begins by taking or deleting something may go on
/// to add what it needs. A script with flags is judged before it starts.
/// </remarks>
internal sealed class ScriptAdmission
{
    private ScriptFlags _flags;
    private bool _hasWritten;

    /// <exception cref="ErrorReplyException">The script's flags do not allow a full store, or a read-only call.</exception>
    public void Begin(ScriptFlags flags, bool isReadOnly, Keyspace keys)
    {
        if (isReadOnly && flags != ScriptFlags.None && !flags.HasFlag(ScriptFlags.NoWrites))
            throw new ErrorReplyException("ERR Can not execute a script with write flag using *_ro command.");
        (_flags, _hasWritten) = (isReadOnly ? flags | ScriptFlags.NoWrites : flags, false);
        if (flags == ScriptFlags.Declared && keys.Remaining.IsFull)
            throw new ErrorReplyException($"OOM {keys.Remaining.Reason}");
        keys.UsesReserve = flags.HasFlag(ScriptFlags.AllowOom);
    }

    /// <returns>The error, if the script must not call the command.</returns>
    public Reply? Admit(CommandSpec spec, Keyspace keys)
    {
        if (_flags.HasFlag(ScriptFlags.NoWrites) && (spec.Has(Traits.Writes) || spec.Name == "PUBLISH"))
            return Reply.Error("ERR Write commands are not allowed from read-only scripts.");
        if (_hasWritten || !spec.Has(Traits.Writes))
            return null;
        _hasWritten = true;
        keys.UsesReserve |= _flags == ScriptFlags.None && spec.Has(Traits.Drains | Traits.Frees);
        return null;
    }
}
