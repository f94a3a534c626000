using System.Buffers.Binary;
using System.Buffers.Text;
using System.Globalization;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Documents;

/// <summary>The content of an operator's note that retires departed owners (docs/internals/protocol.md, "Retirement").</summary>
/// <param name="Owners">The first eight bytes of ids: of the retired owners or, with <paramref name="Before"/>, of those that are exempt.</param>
/// <param name="Before">
/// If set, the note retires the private documents of all other owners that have no other reader, unless the owner has written since.
/// Few members hold such a document, so the operator cannot list its owner.
/// </param>
internal sealed record RetirementNote(IReadOnlySet<ulong> Owners, long? Before = null)
{
    public const string Label = "retired";

    /// <summary>The items of the note with <see cref="Before"/>, and of an owner's note that it has returned. Lists are numbered from 0.</summary>
    public const string PrivateItem = "private", ReturnedItem = "returned";

    public const int MaxLists = 1024;

    /// <summary>The ids in one list, which then fits into the smallest <c>storage.value-bytes</c>.</summary>
    public const int OwnersPerList = 512;

    public static bool IsNote(EntryHead head)
    {
        if (head is not { Kind: DocumentKind.Note, IsFrozen: false, IsOwned: true, StoredLabel: Label })
            return false;
        return head.Item is PrivateItem or ReturnedItem || IsListItem(head.Item);
    }

    public static string ItemOf(int list) => list.ToString(CultureInfo.InvariantCulture);

    /// <returns>Null if the value is malformed.</returns>
    public static RetirementNote? Read(string item, RawJson value)
    {
        if (value.ToToken() is not JObject json || json["owners"] is not JValue { Value: string text })
            return null;
        if (!Base64Url.IsValid(text, out int length) || length % sizeof(ulong) != 0)
            return null;
        HashSet<ulong> owners = [.. Base64Url.DecodeFromChars(text).Chunk(sizeof(ulong)).Select(id => BinaryPrimitives.ReadUInt64BigEndian(id))];
        if (item != PrivateItem)
            return new(owners);
        return json["before"] is JValue { Value: long before } ? new(owners, before) : null;
    }

    /// <summary>Whether it applies to a version of an owner with this id prefix. The version must have its description.</summary>
    public bool Covers(ulong owner, EntryHead head, Func<long> lastWrite)
    {
        bool isListed = Owners.Contains(owner);
        if (Before is not { } before)
            return isListed;
        if (isListed || head is not { Kind: DocumentKind.Document, IsPrivate: true, Description.HasOtherReaders: false })
            return false;
        return head.Time < before && lastWrite() < before;
    }

    public RawJson ToJson()
    {
        byte[] ids = new byte[Owners.Count * sizeof(ulong)];
        foreach ((int index, ulong owner) in Owners.Order().Index())
            BinaryPrimitives.WriteUInt64BigEndian(ids.AsSpan(index * sizeof(ulong)), owner);
        JObject json = new() { ["owners"] = Base64Url.EncodeToString(ids) };
        if (Before is { } before)
            json["before"] = before;
        return RawJson.From(json);
    }

    private static bool IsListItem(string item) =>
        int.TryParse(item, NumberStyles.None, CultureInfo.InvariantCulture, out int list) && list < MaxLists && item == ItemOf(list);
}
