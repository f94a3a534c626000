using System.Runtime.Serialization;
using System.Text.Json.Serialization;

namespace PeerPigeon.Actors.Tests.Corpus;

/// <summary>Types whose code does more than hold data, such as taking the next number from a counter.</summary>
public static class SideEffects
{
    private static readonly List<string> Log = [];

    public static Invoice EffectInInitializer => new() { Lines = { "tea" } };
    public static Audited EffectInConstructor => new("ada");
    public static Observed EffectInSetter => new() { Level = 3 };
    public static Report EffectInLazySequence => new(Rows());
    public static Hooked SerializationCallbacks => new();

    /// <summary>Lists the effects of an action on a value that already exists.</summary>
    internal static string During<T>(T value, Action<T> action)
    {
        Log.Clear();
        action(value);
        return string.Join(", ", Log);
    }

    internal static int Record(string effect)
    {
        Log.Add(effect);
        return 1;
    }

    private static IEnumerable<int> Rows()
    {
        yield return Record("the sequence");
    }
}

public sealed record Report(IEnumerable<int> Rows);

public sealed class Invoice
{
    public int Number { get; set; } = SideEffects.Record("the initializer");
    public List<string> Lines { get; } = [];
}

public sealed class Audited
{
    public Audited(string user)
    {
        User = user;
        SideEffects.Record("the constructor");
    }

    public string User { get; }
}

public sealed class Observed
{
    public int Level
    {
        get;
        set
        {
            field = value;
            SideEffects.Record("the setter");
        }
    }
}

public sealed class Hooked : IJsonOnSerializing, IJsonOnDeserialized
{
    void IJsonOnSerializing.OnSerializing() => BeforeWriting(default);

    void IJsonOnDeserialized.OnDeserialized() => AfterReading(default);

    [OnSerializing]
    private void BeforeWriting(StreamingContext context) => SideEffects.Record("the callback before writing");

    [OnDeserialized]
    private void AfterReading(StreamingContext context) => SideEffects.Record("the callback after reading");
}
