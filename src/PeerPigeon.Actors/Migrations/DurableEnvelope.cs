using System.Buffers.Text;
using System.Collections.Immutable;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Migrations;

/// <summary>The content of a durable message in the format of version 0.3.0, which only its addressee can decrypt.</summary>
/// <param name="After">Earlier messages that the addressee must have seen before it delivers this one.</param>
/// <param name="FromName">The name that the sender claims.</param>
/// <param name="Payload">The application's message.</param>
internal sealed record DurableEnvelope(IReadOnlyList<DurableId> After, string? FromName, TopicPayload Payload)
{
    public const int MaxAfter = 64;

    private const int MaxTextBytes = 512;

    // Takes the place of the number of predecessors in a message with headers.
    private const int HeadersMarker = MaxAfter + 1;

    /// <returns>Null if it is malformed.</returns>
    public static DurableEnvelope? Read(RawJson json)
    {
        if (json.IsAbsent || !json.TryGetString(out string? text) || !Base64Url.IsValid(text))
            return null;
        var fields = new BinaryFieldReader(Base64Url.DecodeFromChars(text));
        List<DurableId> after = [];
        long count = fields.ReadNumber(HeadersMarker);
        ImmutableSortedDictionary<string, string>? headers = MessageHeaders.None;
        if (count == HeadersMarker)
        {
            headers = MessageHeaders.Read(ref fields);
            count = fields.ReadNumber(MaxAfter);
        }

        for (; count > 0; count--)
        {
            if (DurableId.Parse(fields.ReadText(MaxTextBytes)) is not { } id)
                return null;
            after.Add(id);
        }

        string name = fields.ReadText(MaxTextBytes);
        TopicPayload payload = TopicPayload.Read(ref fields);
        return fields.HasFailed || headers is null || Topics.Validate(payload.Topic, allowsWildcards: false) is not null
            ? null
            : new(after, Labels.ValidateName(name) is null ? name : null, payload.With(headers));
    }
}
