using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>A session's membership in a network, with its contacts and queued introductions. Owned by the network's actor.</summary>
internal sealed class Member(HubSession session, Announcement announcement)
{
    private readonly List<Contact> _contacts = [];

    private sealed class Contact(Member other)
    {
        public readonly Member Other = other;
        public bool Sent;        // this member has signalled to the other
    }

    public HubSession Session { get; } = session;

    public PeerId Peer => Session.Peer;

    public Announcement Announcement { get; set; } = announcement;

    /// <summary>The number of peers with which it has exchanged signals in both directions.</summary>
    public int SignaledWith { get; private set; }

    /// <summary>The number of peers introduced in top-up rounds since the last announce.</summary>
    public int ToppedUp { get; set; }

    public bool AwaitsTopUp { get; set; }

    /// <summary>The introductions that <see cref="IntroductionBatcher"/> has queued for it.</summary>
    public Queue<ReadOnlyMemory<byte>> Introductions { get; } = [];

    public ImmutableArray<Member> Contacts => [.. _contacts.Select(a => a.Other)];

    /// <summary>Sends a frame, after the queued introductions, because it may refer to one of those peers.</summary>
    public void Send(ReadOnlyMemory<byte> frame)
    {
        SendIntroductions();
        Session.Send(frame);
    }

    public void SendIntroductions()
    {
        while (Introductions.TryDequeue(out ReadOnlyMemory<byte> frame))
            Session.Send(frame);
    }

    public bool Knows(PeerId peer) => _contacts.Exists(a => a.Other.Peer == peer);

    /// <summary>Makes two members contacts, after an introduction or a signal between them.</summary>
    /// <returns>The number of oldest contacts that were evicted to make room: zero, one or two.</returns>
    public static int AddContact(Member left, Member right, int capacity)
    {
        if (left.Find(right) is not null)
            return 0;
        int forgotten = left.MakeRoom(capacity) + right.MakeRoom(capacity);
        left._contacts.Add(new(right));
        right._contacts.Add(new(left));
        return forgotten;
    }

    /// <summary>Records that this member sent a signal to its contact <paramref name="target"/>.</summary>
    public void SignaledTo(Member target)
    {
        if (Find(target) is not { Sent: false } mine)
            return;
        mine.Sent = true;
        if (target.Find(this) is not { Sent: true })
            return;
        SignaledWith++;
        target.SignaledWith++;
    }

    public void RemoveAllContacts()
    {
        foreach (Contact known in _contacts)
            known.Other.Drop(this);
        _contacts.Clear();
    }

    private int MakeRoom(int capacity)
    {
        if (_contacts.Count < capacity)
            return 0;
        Member oldest = _contacts[0].Other;
        _contacts.RemoveAt(0);
        oldest.Drop(this);
        return 1;
    }

    private void Drop(Member other) => _contacts.RemoveAll(a => a.Other == other);

    private Contact? Find(Member other)
    {
        // Search from the end, because the newest contact is the most likely to be signaling.
        for (int i = _contacts.Count - 1; i >= 0; i--)
        {
            if (_contacts[i].Other == other)
                return _contacts[i];
        }

        return null;
    }
}
