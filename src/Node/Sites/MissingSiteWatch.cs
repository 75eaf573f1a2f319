using Akka.Actor;
using Akka.Event;
using Failover.Core.Voting;
using Failover.Node.Membership;

namespace Failover.Node.Sites;

/// <summary>
/// Runs on a data node without <c>failover.site</c>. If its formation is one of two sites, the node cannot know whether that site
/// is still active, so it acknowledges nothing and gives up the primary role. Removing the setting from all data nodes is how an
/// operator dissolves the pair.
/// </summary>
internal sealed class MissingSiteWatch : ReceiveActor
{
    private readonly StatusBoard _board;
    private readonly PeerDirectory _directory;
    private readonly ILoggingAdapter _log = Context.GetLogger();
    private string? _site;

    public MissingSiteWatch(StatusBoard board, PeerDirectory directory)
    {
        (_board, _directory) = (board, directory);
        Receive<StateLearned>(m => Check(m.State.Site?.Name));
        Receive<NodeMet>(_ => Check(_site));
    }

    protected override void PreStart()
    {
        Context.System.EventStream.Subscribe(Self, typeof(StateLearned));
        Context.System.EventStream.Subscribe(Self, typeof(NodeMet));
    }

    protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);

    private void Check(string? site)
    {
        _site = site;
        var ailment =
            site is not null && _directory.Nodes.Values.Any(n => n is { HasData: true, HasSite: true })
                ? $"failover.site is not set on this node, but its formation is site {site}: it cannot be primary"
                : null;
        if (ailment is not null && _board.SiteAilment is null)
            _log.Warning("{0}", ailment);
        _board.SiteAilment = ailment;
        _board.SiteHeldUntil = ailment is null ? Instant.Never : null;
    }
}
