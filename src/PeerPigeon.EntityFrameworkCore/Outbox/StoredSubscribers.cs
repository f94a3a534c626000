using System.Globalization;
using Microsoft.EntityFrameworkCore;
using PeerPigeon.Actors;
using PeerPigeon.Actors.Durable;
using PeerPigeon.Protocol;

namespace PeerPigeon.EntityFrameworkCore;

/// <summary>Keeps the subscribers of a network in the outbox's database, so that they last as long as the events that wait for them.</summary>
/// <remarks>
/// Each version of a registration is a <see cref="LeaseRow"/>, whose <c>Holder</c> has the version, the subscriber and the pattern. Its
/// <c>Version</c> is the hash of the network. Rows are only inserted and deleted, so replicas need no coordination.
/// </remarks>
/// <param name="prefix">Begins the keys of its rows.</param>
/// <param name="mesh">Has the registry.</param>
/// <param name="expectations">Null unless the mesh is a room.</param>
internal sealed class StoredSubscribers(string prefix, PeerPigeonMesh mesh, StoredExpectations? expectations = null)
{
    public const string Prefix = "sub:", DeclaredPrefix = Prefix + "mesh:";

    // With it, a row's name is no longer than those of the other rows.
    private const int HashLength = 16;

    private long _storedDigest;
    private int _storedDismissals;

    /// <summary>Whether the registry or the database may have something that the other lacks. Without subscribers, no query is made.</summary>
    public bool IsDue
    {
        get
        {
            QueueSnapshot queues = Queue.Snapshot;
            bool isStored = queues.HasRestoredRegistry && queues.Registry.Digest == _storedDigest && queues.Dismissals == _storedDismissals;
            return queues.Registry.Digest != 0 && !isStored;
        }
    }

    private QueueView Queue => mesh.QueueView;

    /// <summary>Keeps the mesh's events open until the first <see cref="SyncAsync"/>.</summary>
    /// <param name="wake">Called whenever that is due.</param>
    public void Start(Action wake)
    {
        Queue.ChangeHost(host => host with { HasOutbox = true });
        Queue.RegistryChanged += () =>
        {
            if (IsDue)
                wake();
        };
    }

    public async Task SyncAsync(DbContext db, NetworkName home, CancellationToken cancel)
    {
        Guid network = Tables.Hash(home.WireName);
        List<LeaseRow> rows =
            await db.AllRows<LeaseRow>().WithPrefix(prefix).Where(row => row.Version == network).AsNoTracking().ToListAsync(cancel);
        Dictionary<SubscriberTopic, long> versions = rows.Select(Parse).OfType<Registration>().GroupBy(entry => entry.Topic)
            .ToDictionary(topic => topic.Key, topic => topic.Max(entry => entry.Version));
        int dismissals = Queue.Snapshot.Dismissals;
        SubscriberTopic[] expected = expectations is null ? [] : await expectations.SyncAsync(db, network, Queue, isNew: rows.Count == 0, cancel);
        await mesh.RestoreRegistryAsync(home, new(versions, expected), cancel);

        RegistrationSet registry = Queue.Snapshot.Registry;
        if (mesh.OriginalNetworkName != home)
            return;
        mesh.ReportOutbox(typeof(StoredSubscribers), []);
        foreach (Registration entry in registry.Registered.Where(entry => entry.Version > versions.GetValueOrDefault(entry.Topic)))
            await InsertAsync(db, entry, network, cancel);

        string[] outdated = [.. rows.Where(row => Parse(row) is { } entry && IsOutdated(entry, registry)).Select(row => row.Network)];
        if (outdated.Length > 0)
            await db.DeleteAsync(db.AllRows<LeaseRow>().Where(row => outdated.Contains(row.Network)), cancel);
        _storedDigest = registry.Digest;
        _storedDismissals = dismissals;
    }

    /// <summary>Inserts a row with a text about a network, unless it exists.</summary>
    public static Task InsertAsync(DbContext db, string prefix, string text, Guid network, CancellationToken cancel)
    {
        string name = prefix + $"{Tables.Hash($"{network} {text}"):N}"[..HashLength];
        LeaseRow row = new() { Network = name, Holder = text, Version = network };
        return db.TryInsertAsync(row, db.AllRows<LeaseRow>().Where(other => other.Network == name), cancel);
    }

    private static bool IsOutdated(Registration stored, RegistrationSet registry) => registry.Find(stored.Topic)?.Version > stored.Version;

    /// <returns>Null if the row is malformed.</returns>
    private static Registration? Parse(LeaseRow row)
    {
        if (row.Holder.Split(' ') is not [var digits, var subscriber, var pattern])
            return null;
        bool hasVersion = long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out long version) && version % 2 == 1;
        SubscriberTopic topic = new(subscriber, pattern);
        return hasVersion && topic.IsValid ? new Registration(topic, version, Author: default, Signature: default) : null;
    }

    private async Task InsertAsync(DbContext db, Registration entry, Guid network, CancellationToken cancel)
    {
        string text = FormattableString.Invariant($"{entry.Version} {entry.Topic.Subscriber} {entry.Topic.Pattern}");
        if (!OutboxColumns.HasRoom<LeaseRow>(db, nameof(LeaseRow.Holder), text))
        {
            Diagnosis problem = new(
                $"the outbox cannot remember the subscriber '{entry.Topic.Subscriber}' of '{entry.Topic.Pattern}'",
                $"widen the column PeerPigeonOutboxLease.Holder to {text.Length} characters");
            mesh.ReportOutbox(typeof(StoredSubscribers), [problem]);
            return;
        }

        await InsertAsync(db, prefix, text, network, cancel);
    }
}
