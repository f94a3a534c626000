using System.Collections.Immutable;
using PeerPigeon.Protocol;

namespace PeerPigeon.Hub;

/// <summary>A session's membership in a network, with its contacts and queued introductions. Owned by the network's actor.</summary>
internal sealed class Member(HubSession session, Announcement announcement)
{
    private readonly List<Contact> _contacts = [];

    // Both members hold the same object, so it can be looked up in the shorter list: a server has a contact for each of its leaves.
    private sealed class Contact(Member left, Member right)
    {
        public Member? FirstSender;
        public bool IsMutual;

        public Member OtherThan(Member member) => member == left ? right : left;
    }

    public HubSession Session { get; } = session;

    public PeerId Peer => Session.Peer;

    public Announcement Announcement { get; set; } = announcement;

    public MemberRole Role => Announcement.Role;

    /// <summary>The number of peers with which it has exchanged signals in both directions.</summary>
    public int SignaledWith { get; private set; }

    /// <summary>The number of peers introduced in top-up rounds since the last announce.</summary>
    public int ToppedUp { get; set; }

    public bool AwaitsTopUp { get; set; }

    /// <summary>The introductions that <see cref="IntroductionBatcher"/> has queued for it.</summary>
    public Queue<ReadOnlyMemory<byte>> Introductions { get; } = [];

    public ImmutableArray<Member> Contacts => [.. _contacts.Select(contact => contact.OtherThan(this))];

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

    public bool Knows(PeerId peer) => _contacts.Exists(contact => contact.OtherThan(this).Peer == peer);

    /// <summary>Makes two members contacts, after an introduction or a signal between them.</summary>
    /// <returns>The number of oldest contacts that were evicted to make room: zero, one or two.</returns>
    public static int AddContact(Member left, Member right, int capacity)
    {
        if (left.Find(right) is not null)
            return 0;
        int forgotten = left.MakeRoom(capacity) + right.MakeRoom(capacity);
        Contact contact = new(left, right);
        left._contacts.Add(contact);
        if (right != left)
            right._contacts.Add(contact);
        return forgotten;
    }

    /// <summary>Records that this member sent a signal to its contact <paramref name="target"/>.</summary>
    public void SignaledTo(Member target)
    {
        if (Find(target) is not { IsMutual: false } contact || (contact.FirstSender ??= this) == this)
            return;
        contact.IsMutual = true;
        SignaledWith++;
        target.SignaledWith++;
    }

    public void RemoveAllContacts()
    {
        foreach (Contact known in _contacts.Where(known => known.OtherThan(this) != this))
            known.OtherThan(this)._contacts.Remove(known);
        _contacts.Clear();
    }

    private int MakeRoom(int capacity)
    {
        // The contacts of a server are bounded by the size of its network.
        if (_contacts.Count < capacity || Role == MemberRole.Server)
            return 0;
        Contact oldest = _contacts[0];
        _contacts.RemoveAt(0);
        oldest.OtherThan(this)._contacts.Remove(oldest);
        return 1;
    }

    private Contact? Find(Member other)
    {
        if (other._contacts.Count < _contacts.Count)
            return other.Find(this);
        // Search from the end, because the newest contact is the most likely to be signaling.
        for (int i = _contacts.Count - 1; i >= 0; i--)
        {
            if (_contacts[i].OtherThan(this) == other)
                return _contacts[i];
        }

        return null;
    }
}
