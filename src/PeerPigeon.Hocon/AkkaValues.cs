using Akka.Configuration;
using Akka.Configuration.Hocon;
using AkkaObject = Akka.Configuration.Hocon.HoconObject;
using AkkaValue = Akka.Configuration.Hocon.HoconValue;

namespace PeerPigeon.Hocon;

/// <summary>
/// Converts between this parser's values and Akka.NET's. It builds the values directly, so Akka.NET's own parser is never used.
/// </summary>
internal static class AkkaValues
{
    private const string AkkaSection = "akka";

    public static AkkaValue Of(HoconValue root) => Of(root, key => key == AkkaSection);

    /// <summary>One section of a configuration, its fallbacks included, under its name.</summary>
    public static HoconValue From(Config config, string section) =>
        config.Root?.GetChildObject(section) is { } found
            ? HoconValue.Of(new HoconObject(new() { [section] = From(found) }))
            : HoconValue.EmptyObject;

    private static AkkaValue Of(HoconValue value, Func<string, bool> isAkka)
    {
        IHoconElement element;
        if (value.GetObject() is { } items)
        {
            var copy = new AkkaObject();
            foreach (var (key, item) in items.Items)
                copy.Items[key] = isAkka(key) ? Of(Respelled(item), static _ => true) : Of(item, static _ => false);
            element = copy;
        }
        else if (value.IsArray())
        {
            var copy = new HoconArray();
            foreach (var item in value.GetArray())
                copy.Add(Of(item, isAkka));
            element = copy;
        }
        else
            element = new ExactText(value.GetString());
        return new AkkaValue([element], adoptedFromFallback: false);
    }

    // Akka.NET knows only on, off, true and false; HOCON has a third spelling.
    private static HoconValue Respelled(HoconValue value) =>
        ReferenceEquals(value, HoconValue.Yes) ? HoconValue.Of("on") : ReferenceEquals(value, HoconValue.No) ? HoconValue.Of("off") : value;

    private static HoconValue From(AkkaValue value)
    {
        if (value.Values is [ExactText exact])
            return exact.Text is { } text ? HoconValue.Of(text) : HoconValue.Null;
        if (value.GetObject() is { } items)
        {
            var copy = new OrderedDictionary<string, HoconValue>(items.Items.Count);
            foreach (var (key, item) in items.Items)
                copy.Add(key, From(item));
            return HoconValue.Of(new HoconObject(copy));
        }

        if (value.Values.Exists(static element => element.IsArray()))
            return HoconValue.Of([.. value.GetArray().Select(From)]);
        return value.GetString() is { } plain ? HoconValue.Of(plain) : HoconValue.Null;
    }

    /// <summary>A literal that preserves its exact text. Akka.NET trims strings, and treats a quoted "null" as null.</summary>
    private sealed class ExactText : HoconLiteral
    {
        public ExactText(string? text)
        {
            Text = text;
            Value = text ?? "null";
        }

        public string? Text { get; }
    }
}
