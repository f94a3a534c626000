using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Durable;

internal sealed partial class AddressBook
{
    /// <summary>The member that was last seen with a name, and the id that the name is expected to have.</summary>
    public sealed record Address(PeerId Id, string Key, bool HasState, PeerId Pinned)
    {
        /// <summary>One line for each tag, as <c>key=value</c>; null if the member was not seen under this name or id.</summary>
        public string? Tags { get; init; }

        /// <summary>Null in an entry by id, and in one of an earlier version.</summary>
        public string? Name { get; init; }

        /// <summary>Whether <see cref="Id"/> has declared itself temporary.</summary>
        public bool IsTemporary { get; init; }

        /// <summary>Whether the entry is kept only as a pin.</summary>
        public bool IsForgotten { get; init; }

        /// <summary>For how long this peer has observed the member's absence; null if it has not begun to count.</summary>
        public TimeSpan? Absence { get; init; }

        /// <summary>Whether the entry counts for messages to all. A temporary member that claims a name does not displace its holder.</summary>
        public bool IsAddressee => !IsForgotten && !(IsTemporary && Id == Pinned);

        public static Dictionary<string, string> ParseTags(string? text) => (text ?? "").Split('\n').Select(line => line.Split('=', 2))
            .Where(tag => tag.Length == 2).DistinctBy(tag => tag[0]).ToDictionary(tag => tag[0], tag => tag[1], StringComparer.Ordinal);

        public static Address? Read(RawJson json)
        {
            if (json.ToToken() is not JArray { Count: >= 4 } row)
                return null;
            return new Address(PeerId.Parse((string)row[0]!), (string)row[1]!, (bool)row[2]!, PeerId.Parse((string)row[3]!))
            {
                Tags = (string?)row.ElementAtOrDefault(5),
                Name = (string?)row.ElementAtOrDefault(6),
                IsTemporary = (bool?)row.ElementAtOrDefault(7) ?? false,
                IsForgotten = (bool?)row.ElementAtOrDefault(8) ?? false,
                Absence = (long?)row.ElementAtOrDefault(9) is { } seconds ? TimeSpan.FromSeconds(seconds) : null,
            };
        }

        public bool Matches(To selection) => selection.Matches(Id, Name, ParseTags(Tags));

        /// <summary>Counts one tick of absence. The first only starts the count, because the member may have left just before it.</summary>
        public Address AfterAbsentTick(TimeSpan tick) => this with { Absence = Absence is { } counted ? counted + tick : TimeSpan.Zero };

        // The fifth element is no longer used.
        public RawJson ToJson() => RawJson.From(new JArray(
            Id.ToString(), Key, HasState, Pinned.ToString(), false, new JValue(Tags), new JValue(Name), IsTemporary, IsForgotten,
            new JValue((long?)Absence?.TotalSeconds)));
    }
}
