using System.Collections.Immutable;
using Akka.Actor;
using PeerPigeon.Core;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>One open link, as its router sees it.</summary>
internal sealed class Neighbour(PeerId peer, IActorRef link, DateTimeOffset openedAt)
{
    // From this on in a second a history may have lost within a few seconds what it promised, and gossip.serve-bytes may have refused it.
    private const int BusyFrames = 256;
    private const int BusyBytes = 256 * 1024;

    private readonly List<KeptFrame> _pending = [];
    private readonly List<KeptFrame> _waiting = [];
    private readonly RateLimit _syncs = new(perSecond: 1, burst: 8);
    private ImmutableArray<string> _capabilities = [];
    private string? _asked;
    private bool _takes;
    private DateTimeOffset _servedSince;
    private long _served;
    private DateTimeOffset _broughtSince;
    private int _broughtFrames;
    private int _broughtBytes;

    public PeerId Peer => peer;

    /// <summary>Whether what comes over the link is the neighbour's own.</summary>
    public bool IsSealed { get; init; }

    /// <summary>Its place in every <see cref="LinkSet"/>; <see cref="LinkSet.None"/> while the neighbour did not say that it takes ids.</summary>
    public int Slot { get; set; } = LinkSet.None;

    /// <summary>Whether it said what it understands; a legacy peer says nothing.</summary>
    public bool IsNative { get; private set; }

    /// <summary>Whether it tells what becomes of a routed frame.</summary>
    public bool Tells { get; private set; }

    /// <summary>Whether it signs what it says.</summary>
    public bool Signs { get; private set; }

    /// <summary>Whether it knows signatures that frames share.</summary>
    public bool SharesSignatures { get; private set; }

    /// <summary>Whether it opens messages that are encrypted for it.</summary>
    public bool OpensMessages { get; private set; }

    /// <summary>How often a legacy peer gets our key.</summary>
    public RateLimit KeyAnswers { get; } = new(perSecond: 0.1, burst: 4);

    /// <summary>Whether it has shown to have a direct message that it was given, although it is a legacy peer.</summary>
    public bool HasShownReceipt { get; set; }

    /// <summary>Whether nothing that it brings is taken.</summary>
    public bool IsGraylisted { get; set; }

    /// <summary>Since when the neighbour is in this network without interruption; as long as it has not said so, since the link opened.</summary>
    public DateTimeOffset Since { get; set; } = openedAt;

    /// <summary>Whether the neighbour was told that it is not heard without its key.</summary>
    public bool IsToldOfKey { get; set; }

    /// <summary>How often it is yet to be asked for what we missed: notices can be lost.</summary>
    public int Syncs { get; set; }

    /// <summary>Frames that it brought before anybody else, and that it was not credited with yet.</summary>
    public int BroughtFirst { get; set; }

    /// <summary>Frames whose ids wait to be told.</summary>
    public int Pending => _pending.Count + _waiting.Count;

    /// <summary>When the link was last full, or brought much in a short time.</summary>
    public DateTimeOffset BusyAt { get; set; } = DateTimeOffset.MinValue;

    /// <summary>When the neighbour last said that broadcasts wait there for us.</summary>
    public DateTimeOffset BehindAt { get; set; } = DateTimeOffset.MinValue;

    /// <summary>Broadcasts that wait here for the neighbour.</summary>
    public NeighbourBacklog Backlog { get; } = new();

    /// <summary>When it was last told of the latest broadcast of each origin.</summary>
    public DateTimeOffset ToldOfLatestAt { get; set; } = DateTimeOffset.MinValue;

    /// <summary>Whether broadcasts wait at the neighbour for us now.</summary>
    public bool IsSlow(DateTimeOffset now) => now - BehindAt < TimeSpan.FromSeconds(3);

    /// <summary>Whether they did in the last minute.</summary>
    public bool WasSlow(DateTimeOffset now) => now - BehindAt < TimeSpan.FromMinutes(1);

    /// <summary>The neighbour says what it understands; it gets nothing else.</summary>
    public void Mark(ImmutableArray<string> capabilities)
    {
        (_capabilities, _asked, IsNative) = (capabilities, null, true);
        Tells = capabilities.Contains(Capabilities.Routing);
        Signs = capabilities.Contains(Capabilities.Signatures);
        SharesSignatures = capabilities.Contains(Capabilities.SharedSignatures);
        OpensMessages = capabilities.Contains(Capabilities.Hpke);
    }

    /// <summary>Whether it had time to say what it is.</summary>
    public bool IsGreeted(DateTimeOffset now) => IsNative || now - Since >= Neighbours.Greeting;

    /// <summary>A full frame came.</summary>
    public void CountBrought(int bytes, DateTimeOffset now)
    {
        if (now - _broughtSince >= TimeSpan.FromSeconds(1))
            (_broughtSince, _broughtFrames, _broughtBytes) = (now, 0, 0);
        _broughtFrames++;
        _broughtBytes += bytes;
        if (_broughtFrames >= BusyFrames || _broughtBytes >= BusyBytes)
            BusyAt = now;
    }

    /// <summary>Whether the neighbour takes frames that need this capability; null: everybody does.</summary>
    public bool Takes(string? capability)
    {
        // Asked for each link and frame, and mostly for the same one.
        if (capability is null || ReferenceEquals(capability, _asked))
            return capability is null || _takes;
        (_asked, _takes) = (capability, _capabilities.Contains(capability));
        return _takes;
    }

    public void Send(RemotePeerProtocol.SendFrame frame) => link.Tell(frame);

    /// <summary>For a legacy peer itself, which is then asked whether it has the message.</summary>
    public void SendForReceipt(ReadOnlyMemory<byte> utf8, FrameId message) => link.Tell(new RemotePeerProtocol.SendForReceipt(utf8, message));

    public void Tell(LinkControl notice) => Send(new(notice.Encode()) { IsControl = true });

    /// <summary>Lets an id wait for others to go with it.</summary>
    /// <param name="frame">Whose id.</param>
    /// <param name="canWait">Whether it is in no hurry.</param>
    public void Add(KeptFrame frame, bool canWait) => (canWait ? _waiting : _pending).Add(frame);

    /// <summary>Tells every id that waits.</summary>
    /// <param name="saysAll">Also those that were in no hurry, and of which the neighbour has the frame by now.</param>
    /// <param name="now">The time.</param>
    public int Flush(bool saysAll, DateTimeOffset now)
    {
        foreach (KeptFrame frame in _waiting)
        {
            if (saysAll || !frame.Known.Contains(Slot))
                _pending.Add(frame);
        }

        _waiting.Clear();
        return FlushUrgent(now);
    }

    /// <summary>Tells every id that is in a hurry.</summary>
    public int FlushUrgent(DateTimeOffset now)
    {
        int count = _pending.Count;
        if (count == 0)
            return 0;
        var ids = ImmutableArray.CreateBuilder<FrameId>(count);
        var hops = ImmutableArray.CreateBuilder<int>(count);
        var ages = ImmutableArray.CreateBuilder<int>(count);
        var old = false;
        foreach (KeptFrame frame in _pending)
        {
            double age = (now - frame.AcceptedAt).TotalMilliseconds;
            old |= age >= 1000;
            ids.Add(frame.Id);
            hops.Add(frame.Hops);
            ages.Add((int)Math.Clamp(age, 0, int.MaxValue));
        }

        Tell(new LinkControl.Have(ids.MoveToImmutable(), hops.MoveToImmutable(), old ? ages.MoveToImmutable() : []));
        _pending.Clear();
        return count;
    }

    /// <summary>Whether the neighbour may ask now what it missed; each answer goes through the whole history.</summary>
    public bool MaySync(DateTimeOffset now) => _syncs.TryTake(now);

    /// <summary>Whether the neighbour may pull so many bytes more in this second.</summary>
    public bool MayPull(int bytes, long most, DateTimeOffset now)
    {
        if (now - _servedSince >= TimeSpan.FromSeconds(1))
            (_servedSince, _served) = (now, 0);
        if (_served > 0 && _served + bytes > most)
            return false;
        _served += bytes;
        return true;
    }
}
