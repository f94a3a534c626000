using System.Collections;
using System.Collections.Immutable;
using System.Globalization;
using System.Numerics;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Nodes;
using Newtonsoft.Json.Linq;
using PeerPigeon.Actors.Common;

namespace PeerPigeon.Actors.Tests;

/// <summary>Generates types by nesting generic shapes around scalars, and values of those types.</summary>
internal sealed class GeneratedValues(int seed)
{
    private static readonly string[] Texts =
        ["", "$ref", "$type", "$id", "2027-01-04T01:30:00+09:00", "/Date(1)/", "1.10", "😀\u2028\0\"\\", "Größe"];
    private static readonly string[] Trees =
        ["""{"$ref":"#/a","n":[1.10,12345678901234567890123,null],"at":"2027-01-04T01:30:00+09:00"}""", "\"A-17\"", "[0.1,true,{}]"];
    private static readonly MethodInfo[] Shapes =
    [
        .. typeof(GeneratedValues).GetMethods(MemberSetters.Instance | BindingFlags.Static).Where(method => method.Name is ['A', 's', ..])
            .OrderBy(method => method.Name, StringComparer.Ordinal),
    ];

    private readonly Random _random = new(seed);

    /// <summary>Returns a <see cref="Func{TResult}"/> that generates values of a new type.</summary>
    public Delegate NextType(int depth)
    {
        if (depth == 0)
            return Pick(Scalars());
        Delegate inner = NextType(depth - 1);
        return (Delegate)Pick(Shapes).MakeGenericMethod(inner.GetType().GenericTypeArguments).Invoke(this, [inner])!;
    }

    /// <summary>Prints all the state of a value, without using a serializer for anything but its own trees.</summary>
    public static string Describe(object? value) => value switch
    {
        null => "null",
        string text => $"'{text}'",
        JToken token => token.ToString(Newtonsoft.Json.Formatting.None),
        JsonElement or JsonNode => JsonSerializer.Serialize(value),
        DateTime or DateTimeOffset or DateOnly or TimeOnly => ((IFormattable)value).ToString("o", CultureInfo.InvariantCulture),
        Uri uri => uri.OriginalString,
        IFormattable scalar => scalar.ToString(null, CultureInfo.InvariantCulture),
        bool => value.ToString()!,
        IEnumerable items => $"[{string.Join(", ", items.Cast<object>().Select(Describe))}]",
        _ when value.GetType().GetMethod("ToArray") is { } toArray => Describe(toArray.Invoke(value, null)),
        _ => $"({string.Join(", ", value.GetType().GetFields(MemberSetters.Instance).Select(field => Describe(field.GetValue(value))))})",
    };

    private Delegate[] Scalars() =>
    [
        () => Pick(Texts), () => _random.Next(2) == 0, () => (char)_random.Next(0xD000), () => (byte)_random.Next(), () => (short)_random.Next(),
        () => _random.Next() - _random.Next(), () => _random.NextInt64(long.MinValue, long.MaxValue), () => (ulong)_random.NextInt64() * 2,
        () => BigInteger.Pow(-_random.NextInt64(), _random.Next(1, 6)), () => _random.Next(2) == 0 ? null : (int?)_random.Next(),
        () => Math.ScaleB(_random.NextDouble() - 0.5, Pick<int>([0, 60, 70, -1040, 1020])), () => (double)_random.Next(),
        () => MathF.ScaleB(_random.NextSingle(), _random.Next(-100, 100)),
        () => new decimal(_random.Next(), _random.Next(1 << 22), _random.Next(2) * _random.Next(), _random.Next(2) == 0, (byte)_random.Next(29)),
        () => new DateTime(Ticks(), (DateTimeKind)_random.Next(2)), () => new DateTimeOffset(Ticks(), TimeSpan.FromMinutes(30 * _random.Next(-2, 3))),
        () => new TimeSpan(_random.NextInt64()), () => DateOnly.FromDayNumber(_random.Next(800_000)),
        () => new TimeOnly(Ticks() % TimeSpan.TicksPerDay),
        () => new Guid(Bytes(16)), () => new Uri($"https://example.org/a%20b%2F{_random.Next()}"), () => (FileShare)_random.Next(64),
        () => Bytes(_random.Next(9)), () => new ReadOnlyMemory<byte>(Bytes(9))[2..], () => new Memory<byte>(Bytes(5)),
        () => JsonElement.Parse(Pick(Trees)), () => JsonNode.Parse(Pick(Trees)),
        () => PayloadReader.Parse(System.Text.Encoding.UTF8.GetBytes(Pick(Trees))).ToToken(),
    ];

    internal Func<T[]> AsArray<T>(Func<T> next) => () => [.. Enumerable.Range(0, _random.Next(4)).Select(_ => next())];

    internal Func<List<T>> AsList<T>(Func<T> next) => () => [.. AsArray(next)()];

    internal Func<ImmutableArray<T>> AsImmutableArray<T>(Func<T> next) => () => [.. AsArray(next)()];

    internal Func<Stack<T>> AsStack<T>(Func<T> next) => () => new(AsArray(next)());

    internal Func<Queue<T>> AsQueue<T>(Func<T> next) => () => new(AsArray(next)());

    internal Func<ReadOnlyMemory<T>> AsMemory<T>(Func<T> next) => () => AsArray(next)();

    internal Func<Dictionary<string, T>> AsDictionary<T>(Func<T> next) => () => new() { [Pick(Texts)] = next(), [Pick(Texts)] = next() };

    internal Func<(T, int)> AsTuple<T>(Func<T> next) => () => (next(), _random.Next());

    internal static Func<Positional<T>> AsRecord<T>(Func<T> next) => () => new(next()) { SecondValue = next(), Items = { next() } };

    internal static Func<Encapsulated<T>> AsEncapsulated<T>(Func<T> next) => () => Encapsulated<T>.Create(next);

    internal static Func<Initialized<T>> AsInitialized<T>(Func<T> next) =>
        () => new() { Replaced = [next()], Extended = { next() }, Needed = next() };

    internal static Func<Frozen<T>> AsStruct<T>(Func<T> next) => () => new(next(), next());

    private T Pick<T>(T[] choices) => choices[_random.Next(choices.Length)];

    private byte[] Bytes(int count) => [.. Enumerable.Range(0, count).Select(_ => (byte)_random.Next())];

    private long Ticks() =>
        (DateTime.UnixEpoch.Ticks + _random.NextInt64(TimeSpan.TicksPerDay * 36_500)) / 10_000 * 10_000 + Pick<int>([0, 10, 9999]);

    internal sealed record Positional<T>(T FirstValue)
    {
        public T? SecondValue { get; init; }

        public List<T> Items { get; } = [];
    }

    internal sealed class Encapsulated<T>
    {
        private readonly List<T> _lines = [];
        private T? _exposed;

        public T? Private { get; private set; }

        public T? Exposed => _exposed;

        public IReadOnlyList<T> Lines => _lines.AsReadOnly();

        public int LineCount => _lines.Count;

        public static Encapsulated<T> Create(Func<T> next) => new() { Private = next(), _exposed = next(), _lines = { next(), next() } };
    }

    internal sealed class Initialized<T>
    {
        public List<string> Defaults { get; } = ["mail"];

        public List<T> Replaced { get; set; } = [default!];

        public List<T> Extended { get; } = [];

        public required T Needed { get; set; }
    }

    internal readonly struct Frozen<T>(T one, T other)
    {
        public readonly T Field = one;

        public T Property { get; } = other;
    }
}
