using System.Runtime.CompilerServices;
using System.Runtime.ExceptionServices;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;
using PeerPigeon.Actors.Common;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Migrations;

/// <summary>
/// Reads a direct message, record or document that either of two formats may have written: the mesh's serializer, or that of versions up to 0.3.0,
/// which was always Newtonsoft.Json with <see cref="JsonConvert.DefaultSettings"/>.
/// </summary>
/// <remarks>
/// A value does not name its format, and a serializer skips unknown fields silently. So each result is written again, and the format that accounts
/// for more of the stored fields wins. The mesh's serializer wins a tie.
/// </remarks>
internal static class StoredValues
{
    private static readonly Func<JsonSerializerSettings> NoSettings = static () => new();
    private static readonly ConditionalWeakTable<Func<JsonSerializerSettings>, PayloadSerializer> BesideSystemText = [], BesideOthers = [];

    public static T Read<T>(RawJson stored, MeshSerializer serializer)
    {
        ReadOnlyMemory<byte> json = stored.Utf8;
        if (Released(serializer.Chosen) is not { } released)
            return serializer.Deserialize<T>(json);

        Attempt<T> current = Attempt<T>.Run(serializer, json);
        ReadOnlyMemory<byte>? again = current.Write(serializer.Chosen);
        if (current.Error is null && again is { } written && written.Span.SequenceEqual(json.Span))
            return current.Value;
        int fields = CountFields(stored, stored, StringComparison.Ordinal);
        int matched = Match(stored, again, StringComparison.Ordinal);
        if (current.Error is null && matched < 0)
            return released.Deserialize<T>(json);      // a binary serializer has misread the JSON
        if (matched < fields && Attempt<T>.Run(released, json) is { Error: null } former)
        {
            // An error stands if the older format would hide it by skipping every field.
            int formerly = Match(stored, former.Write(released), StringComparison.OrdinalIgnoreCase);
            if (formerly > matched && (formerly > 0 || fields == 0))
                return former.Value;
        }

        current.Error?.Throw();
        return current.Value;
    }

    // Only spellings are taken from the process-wide settings, and never TypeNameHandling or a binder.
    private static PayloadSerializer? Released(PayloadSerializer chosen)
    {
        Func<JsonSerializerSettings>? defaults = JsonConvert.DefaultSettings;
        if (defaults is null && chosen == PayloadSerializer.NewtonsoftJson)
            return null;
        return chosen.Library?.Other == JsonLibrary.Newtonsoft
            ? BesideSystemText.GetValue(defaults ?? NoSettings, static settings => Create(settings() ?? new(), followsSystemTextJson: true))
            : BesideOthers.GetValue(defaults ?? NoSettings, static settings => Create(settings() ?? new(), followsSystemTextJson: false));
    }

    private static NewtonsoftPayloadSerializer Create(JsonSerializerSettings settings, bool followsSystemTextJson)
    {
        var contracts = new PayloadContracts
        {
            NamingStrategy = (settings.ContractResolver as DefaultContractResolver)?.NamingStrategy,
            FollowsSystemTextJson = followsSystemTextJson,
            Converters = [.. settings.Converters],
        };
        return new(contracts, json =>
        {
            json.DateFormatString = settings.DateFormatString;
            json.PreserveReferencesHandling = settings.PreserveReferencesHandling;
            if (settings.PreserveReferencesHandling != PreserveReferencesHandling.None || settings.TypeNameHandling.HasFlag(TypeNameHandling.Arrays))
                json.MetadataPropertyHandling = MetadataPropertyHandling.Default;      // $ref and $values
        });
    }

    /// <returns>The number of stored fields that a value accounts for; -1 if there is no value, or its format is not JSON.</returns>
    private static int Match(RawJson stored, ReadOnlyMemory<byte>? written, StringComparison names)
    {
        if (written is not { } bytes)
            return 0;
        return PayloadReader.TryParse(bytes) is { } json ? CountFields(stored, json, names) : -1;
    }

    // Counts the fields of the stored value that the other one also has. A serializer may omit nulls.
    private static int CountFields(RawJson stored, RawJson other, StringComparison names)
    {
        if (stored.Kind != other.Kind || !JsonChildren.IsContainer(stored))
            return 0;
        var count = 0;
        OrderedDictionary<string, RawJson>? index = null;
        for (JsonChildren own = new(stored), others = new(other); own.MoveNext();)
        {
            // Usually both have the same order, and need no index.
            RawJson match = others.MoveNext() && others.RawName == own.RawName ? others.Value
                : own.Name is { } name ? Find(index ??= JsonChildren.FieldsOf(other), name, names)
                : default;
            if (!match.IsAbsent && own.Value.Kind != RawJsonKind.Null)
                count += (own.RawName.IsAbsent ? 0 : 1) + CountFields(own.Value, match, names);
        }

        return count;
    }

    private static RawJson Find(OrderedDictionary<string, RawJson> fields, string name, StringComparison names) =>
        fields.TryGetValue(name, out RawJson exact) || names == StringComparison.Ordinal
            ? exact
            : fields.FirstOrDefault(field => string.Equals(field.Key, name, names)).Value;

    /// <summary>The result of reading in one format.</summary>
    private readonly record struct Attempt<T>(T Value, ExceptionDispatchInfo? Error)
    {
        public static Attempt<T> Run(PayloadSerializer serializer, ReadOnlyMemory<byte> json)
        {
            try
            {
                return new(serializer.Deserialize<T>(json), null);
            }
            catch (Exception error)
            {
                return new(default!, ExceptionDispatchInfo.Capture(error));
            }
        }

        /// <returns>The value written again: empty if there is none, and null if its type can only be read.</returns>
        public ReadOnlyMemory<byte>? Write(PayloadSerializer serializer)
        {
            try
            {
                return Error is null ? serializer.Serialize(Value) : ReadOnlyMemory<byte>.Empty;
            }
            catch (Exception)
            {
                return null;
            }
        }
    }
}
