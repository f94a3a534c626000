using Akka.Event;
using PeerPigeon.Protocol;
using PeerPigeon.TestKit;

namespace PeerPigeon.Actors.Tests.Isolation;

/// <summary>Checks an application's listings, and accounts for the values that calls have accepted.</summary>
internal sealed class Audit
{
    // The longest time that a message needs to reach a member, including that member's return from a fallback.
    private static readonly TimeSpan Transit = TimeSpan.FromSeconds(30);

    private readonly TestWorld _world;
    private readonly Ledger _ledger;
    private readonly IReadOnlyList<Application> _runs;
    private readonly List<(string Source, string Text, DateTimeOffset At)> _drops = [];

    public Audit(TestWorld world, Ledger ledger, IReadOnlyList<Application> runs)
    {
        (_world, _ledger, _runs) = (world, ledger, runs);
        Listener log = new() { Received = message => OnLogged((LogEvent)message) };
        world.System.EventStream.Subscribe(log, typeof(Warning));
        world.System.EventStream.Subscribe(log, typeof(Error));
        world.System.EventStream.Subscribe(new Listener { Received = letter => OnDeadLetter((DeadLetter)letter) }, typeof(DeadLetter));
    }

    public void CheckListings(Application app)
    {
        foreach (MeshMember member in app.Mesh.FindMembers(To.All))
        {
            bool isResident = _runs.Any(run => run.Peer.Id == member.PeerId && run.Stays.Exists(stay => stay.Home == member.NetworkName));
            bool isVisitor = member is { NetworkName.IsGlobal: true, Name: null, Tags.Count: 0, Roles.Count: 0 }
                && !member.Capabilities.Contains(Capabilities.Documents);
            _ledger.Require(member.NetworkName == app.Mesh.NetworkName && (isResident || isVisitor), Rule.Isolated, "members", $"{app}: {member}");
        }

        foreach (MeshPeer link in app.Mesh.GetPeers().Concat(app.Mesh.GetOnDemandLinks()).Where(link => link.NetworkName != app.Home))
            _ledger.Require(link.NetworkName.IsGlobal && app.Prohibition is null, Rule.Isolated, "links", $"{app}: {link}");

        IReadOnlyList<QueuedMessage> queue = _world.Run(() => app.Mesh.Queue.ListAsync(new() { Limit = 1000 }));
        foreach (Mark mark in _ledger.Marks.Where(mark => mark.MessageId is not null && mark.Sender.Name == app.Name))
        {
            QueuedMessage? listed = queue.FirstOrDefault(message => message.MessageId == mark.MessageId);
            _ledger.Require(listed is null || mark.Home == app.Home, Rule.Isolated, "queue", mark);
            bool isReported = mark.Home == app.Home
                ? listed is { State: not QueueState.Handled }
                : app.Mesh.GetStatus().WaitingInOtherNetworks.Keys.Any(name => name == mark.Home.Value || name == mark.Home.WireName);
            _ledger.Require(isReported || mark.SeenBy.Count > 0, Rule.Accounted, "queue", mark);
        }
    }

    /// <summary>All peers that have ever used a network are together in it, so each of them has all its data.</summary>
    public void CheckStored(IReadOnlyList<Application> members)
    {
        Mark[] accepted = [.. _ledger.Marks.Where(mark => mark is { IsAccepted: true, IsDeleted: false } && mark.Home == members[0].Home)];
        foreach (Application app in members)
        {
            IEnumerable<Mark> stored = accepted.Where(mark => mark.Feature is Feature.Document or Feature.Map or Feature.Set);
            foreach (Mark lost in stored.Except(_ledger.MarksIn(app.Watchers.ReadAll())))
                _ledger.Fail(Rule.Accounted, "stored", $"{app} lacks {lost}");
            foreach (QueuedMessage waiting in _world.Run(() => app.Mesh.Queue.ListAsync(new() { State = QueueState.Waiting })))
                _ledger.Require(waiting.To is { } to && members.All(other => other.Peer.Id != to), Rule.Accounted, "stuck", $"{app}: {waiting}");
        }
    }

    public void CheckMessages(IEnumerable<Mark> confirmed)
    {
        foreach (Mark mark in confirmed)
            _ledger.Require(mark.SeenBy.Count > 0, Rule.Accounted, "confirmed", mark);
        foreach (Mark mark in _ledger.Marks)
            _ledger.Require(mark.HasReturned || !mark.Sender.IsConnected, Rule.Accounted, "call hangs", mark);

        // A crash loses what is in memory, and cannot report it.
        foreach (Mark mark in _ledger.Marks.Where(mark => mark.IsAccepted && !(mark.Sender.CrashedAt <= mark.SentAt + Transit)))
        {
            foreach (Application neighbour in StayingMembers(mark).Where(member => mark.Links.Any(link => Reaches(link, member, mark))))
                _ledger.Require(mark.SeenBy.Contains(neighbour), Rule.Accounted, "message", $"{neighbour} lacks {mark}");
            if (mark.Feature == Feature.Topic && (mark.Network ?? mark.Home) == mark.Home)
            {
                foreach (Application member in StayingMembers(mark).Except(mark.SeenBy).Where(member => !IsReported(mark, $"{member.Peer.Id}")))
                    _ledger.Require(member.ReportedMissedAt >= mark.SentAt, Rule.Accounted, "topic", $"{member} lacks {mark}");
            }
            else if (mark.Feature == Feature.Group && StayingMembers(mark).Contains(mark.Sender))
            {
                _ledger.Require(mark.SeenBy.Count == 1 || (mark.SeenBy.Count == 0 && IsReported(mark, "group")), Rule.Accounted, "group", mark);
            }
        }
    }

    // A link outlives a crash of its other end for a while.
    private static bool Reaches(MeshPeer link, Application member, Mark mark) => link.PeerId == member.Peer.Id && link.NetworkName == mark.Home
        && link.ConnectedAt > member.Stays[0].From.ToUnixTimeMilliseconds() && link.ConnectedAt < mark.SentAt.ToUnixTimeMilliseconds();

    private IEnumerable<Application> StayingMembers(Mark mark) => _runs.Where(run => run.Stays.Exists(
        stay => stay.Home == mark.Home && stay.From + TimeSpan.FromSeconds(1) < mark.SentAt && !(stay.Until <= mark.SentAt + Transit)));

    // A backlog is kept for five minutes. The warning is rate-limited, so one that follows three others may be suppressed.
    private bool IsReported(Mark mark, string receiver)
    {
        var logged = _drops.FindAll(drop => drop.Source.Contains($"{mark.Sender.Peer.Id}", StringComparison.Ordinal)
            && (drop.At - mark.SentAt).TotalSeconds is >= -40 and <= 360);
        return logged.Count >= 3 || logged.Exists(drop => drop.At >= mark.SentAt
            && (drop.Text.Contains(receiver, StringComparison.Ordinal) || drop.Text.Contains("subscribers", StringComparison.Ordinal)));
    }

    // A real crash would also end the log.
    private void OnDeadLetter(DeadLetter letter)
    {
        bool isCrashing = _runs.Any(run => _ledger.Now - run.CrashedAt < TimeSpan.FromSeconds(1));
        _ledger.Require(isCrashing, Rule.Accounted, $"dead letter {letter.Message.GetType()}", $"{letter.Sender.Path} to {letter.Recipient.Path}");
    }

    private void OnLogged(LogEvent logged)
    {
        _ledger.Trace($"  {logged.LogSource}: {logged.Message} {logged.Cause}");
        _ledger.Require(logged is not Error, Rule.Accounted, "error", $"{logged.Message} {logged.Cause}");
        if (logged.Message is LogMessage { Format: var template }
            && template.EndsWith(MeshLog.PublicationsDropped.Template, StringComparison.Ordinal))
            _drops.Add((logged.LogSource, $"{logged.Message}", _ledger.Now));
    }
}
