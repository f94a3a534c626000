using System.Security.Cryptography;
using System.Text;
using Microsoft.EntityFrameworkCore;
using Newtonsoft.Json;
using PeerPigeon.EntityFrameworkCore;
using PeerPigeon.Protocol;

namespace PeerPigeon.StoredState.Tests;

/// <summary>Lists what the public API shows of one disk, in lines that do not depend on the date or the run.</summary>
internal static class Listing
{
    private const int MaxValueLength = 200;

    /// <summary>The names that a sample may remember outside a managed network. No call lists them.</summary>
    private static readonly string[] Names = ["former", "fragile-1", "fragile-2", "fragile-3", "kiosk", "office", "replica", "till", "worker"];

    /// <summary>Lists the state of a peer that has not connected.</summary>
    public static async Task<List<string>> OfAsync(IPeerPigeonMesh mesh)
    {
        List<string> lines = [$"peer {mesh.PeerId}"];
        lines.AddRange(Roster(mesh.Roster));
        lines.AddRange(await DocumentsAsync(mesh.Storage));
        lines.AddRange(await QueueAsync(mesh.Queue));
        lines.AddRange(Sorted(mesh.GetMemberTable().Where(member => member.PeerId != mesh.PeerId).Select(Describe)));
        if (!mesh.Roster.IsManaged)
            lines.AddRange(await RememberedNamesAsync(mesh));

        // A loss is found when its row is read, so this comes last.
        lines.Add($"losses: {mesh.GetStatus().StorageLosses.Length}");
        return lines;
    }

    /// <summary>Lists the outbox of a database that no host uses.</summary>
    public static async Task<List<string>> OfOutboxAsync(DbContext db)
    {
        // No host has extended the table yet.
        var rows = await db.Set<OutboxMessage>().OrderBy(row => row.Sequence)
            .Select(row => new
            {
                row.Id, row.Network, row.Addressee, row.Topic, row.State, row.CreatedAt, row.Retries, row.MessageId, row.Error, row.Payload,
            })
            .ToListAsync();
        return [.. rows.Select(row => Line(
            $"row {row.Id} in {row.Network} to {row.Addressee} on {row.Topic}: {row.State}",
            ("created", Time(row.CreatedAt)), ("retries", row.Retries), ("message", row.MessageId), ("error", row.Error),
            ("value", Text(row.Payload))))];
    }

    private static IEnumerable<string> Roster(MeshRoster roster)
    {
        if (!roster.IsManaged)
            return [];
        MeshRoster.Snapshot snapshot = roster.GetSnapshot();
        return
        [
            Line($"roster: {roster.State}", ("revision", snapshot.Revision), ("hubs", string.Join(' ', snapshot.Hubs)),
                ("servers", string.Join(' ', snapshot.Servers)), ("voided", snapshot.Voided.Length)),
            .. Sorted(snapshot.Members.Select(member => $"  member {member.Name} {member.PeerId}: {Words(member.Roles)}")),
            .. Sorted(snapshot.Invitations.Select(invitation => $"  invitation for {invitation.Name}: {Words(invitation.Roles)}")),
            .. roster.GetHistory().Select(statement => Line($"  statement {statement.Id} of {Time(statement.Time)}", ("void", statement.IsVoid))),
            $"  policy {JsonConvert.SerializeObject(JsonConvert.DeserializeObject(snapshot.Policy ?? "null"))}",
        ];
    }

    private static async Task<List<string>> DocumentsAsync(IMeshStorage storage)
    {
        StorageUsage usage = await storage.GetUsageAsync();
        string blocked = Words(usage.BlockedOwners.Select(owner => owner.ToString()));
        List<string> lines = [Line($"documents: {usage.Entries} entries", ("blocked", blocked))];
        foreach (BucketUsage bucket in usage.Buckets.Where(bucket => bucket.Entries > 0).OrderBy(bucket => bucket.Name, StringComparer.Ordinal))
        {
            lines.Add(Line($"  bucket {bucket.Name}: {bucket.Entries} entries", ("unsent", bucket.PendingCount), ("unreadable", bucket.Unreadable)));
            IMeshStorage documents = bucket.Name is null ? storage : storage.Bucket(bucket.Name);
            StorageUsage own = await documents.GetUsageAsync();
            lines.AddRange(Sorted(own.Shares.Where(share => share.Kind != DocumentKind.Document).Select(Describe)));
            DocumentPage page = await documents.ListAsync();
            lines.AddRange(Sorted(await Task.WhenAll(page.Documents.Select(document => DescribeAsync(documents, document)))));
        }

        return lines;
    }

    private static async Task<string> DescribeAsync(IMeshStorage storage, DocumentInfo info)
    {
        // The name of an owned document starts with its owner, who is also its writer.
        string name = info.Space == DocumentSpace.Shared ? info.Name : info.Name.Split('/', 2)[1];
        string head = $"    {name} ({info.Space}) by {Short(info.Writer)} at {info.Timestamp}";
        if (!info.IsReadable)
            return $"{head}: unreadable";
        PeerId? owner = info.Space == DocumentSpace.Shared ? null : info.Writer;
        Document? document = await storage.GetAsync(name, new() { Space = info.Space, Owner = owner });
        Assert.NotNull(document);
        return Line(
            $"{head}: {Value(document)}", ("verified", document.Verified), ("expires", document.Expires),
            ("readers", Words(document.Readers.Select(Short))), ("conflicts", Words(document.Conflicts.Select(Value))));
    }

    private static async Task<List<string>> QueueAsync(IMeshQueue queue)
    {
        QueueUsage usage = await queue.GetUsageAsync();
        List<string> lines =
        [
            "queue:",
            .. Depths("outgoing to", usage.Outgoing),
            .. Depths("incoming from", usage.Incoming),
            .. Depths("custody for", usage.Custody),
            .. Depths("held from", usage.Held),
            .. usage.Subscribers.Select(subscriber => $"  subscriber {subscriber.Name}: {Words(subscriber.Topics)}"),
        ];

        IReadOnlyList<QueuedMessage> outgoing = await queue.ListAsync(new() { Limit = int.MaxValue });
        IReadOnlyList<QueuedMessage> incoming = await queue.ListAsync(new() { From = To.All });
        foreach (QueuedMessage message in outgoing.Concat(incoming).Where(message => message.HasContent))
            lines.Add(Describe(message, await queue.GetContentAsync(message.MessageId)));

        // A sample can remember a thousand outcomes.
        IEnumerable<string> outcomes = outgoing.Concat(incoming)
            .Where(message => !message.HasContent)
            .CountBy(message => $"to {message.Addressee} on {message.Topic}: {message.State}", StringComparer.Ordinal)
            .Select(group => $"  without content {group.Key}, count {group.Value}");
        lines.AddRange(Sorted(outcomes));
        return lines;
    }

    private static async Task<List<string>> RememberedNamesAsync(IPeerPigeonMesh mesh)
    {
        List<string> lines = [];
        foreach (string name in Names)
        {
            try
            {
                EnqueuedMessage probe = await mesh.EnqueueAsync(To.Name(name), "probe", 0, Month);
                if (probe.To != mesh.PeerId)
                    lines.Add($"remembered name {name} {probe.To}");
            }
            catch (MeshException unknown) when (unknown.Code == MeshErrors.UnknownPeer)
            {
                // The name is not in this sample.
            }
        }

        return lines;
    }

    private static IEnumerable<string> Depths(string direction, IEnumerable<QueueDepth> depths) => Sorted(depths.Select(depth => Line(
        $"  {direction} {depth.Member}: {depth.Waiting} waiting", ("scheduled", depth.Scheduled), ("failed", depth.Failed),
        ("handled", depth.Handled), ("cancelled", depth.Cancelled))));

    private static string Describe(QueuedMessage message, QueuedContent content) => Line(
        $"  message {message.MessageId} to {message.Addressee} on {message.Topic}: {message.State}",
        ("from", message.Sender), ("part of", message.ParentId), ("attempts", message.Attempts),
        ("reason", message.From is null ? message.Reason : null), ("due", Time(message.NotBefore)), ("expires", Time(message.ExpiresAt)),
        ("key", content.DeduplicationKey), ("headers", Words(content.Headers.Select(header => $"{header.Key}={header.Value}"))),
        ("value", Text(content.Payload.Span)));

    /// <summary>Describes a map, set or counter, or the tombstones, which no other call shows.</summary>
    private static string Describe(StorageShare share) => share.Kind == DocumentKind.Removal
        ? $"    tombstones: {share.Entries} entries"
        : $"    {share.Name} ({share.Kind}): {share.Entries} entries";

    private static string Describe(MeshMembers.Entry member) => Line(
        $"known member {member.Name} {member.PeerId}", ("type", member.NodeType), ("agent", member.Agent), ("seen", Time(member.LastSeen)),
        ("tags", Words(member.Tags.Select(tag => $"{tag.Key}={tag.Value}"))));

    /// <summary>Appends the fields that have a value other than their default.</summary>
    private static string Line(string head, params (string Name, object? Value)[] fields) => head + string.Concat(fields
        .Where(field => field.Value is not (null or "" or 0 or 0L or false))
        .Select(field => field.Value is true ? $", {field.Name}" : $", {field.Name} {field.Value}"));

    private static string Value(Document document) => Text(Encoding.UTF8.GetBytes(document.Value.ToString(Formatting.None)));

    private static string Text(ReadOnlySpan<byte> value) => value.Length <= MaxValueLength
        ? Encoding.UTF8.GetString(value)
        : $"{value.Length} bytes with SHA-256 {Convert.ToHexStringLower(SHA256.HashData(value))}";

    private static string? Time(DateTimeOffset? time) => time is null || time == DateTimeOffset.MaxValue ? null : $"{time:u}";

    private static string Short(PeerId id) => id.ToString()[..8];

    private static string Words(IEnumerable<string> words) => string.Join(' ', Sorted(words));

    private static IEnumerable<string> Sorted(IEnumerable<string> lines) => lines.Order(StringComparer.Ordinal);
}
