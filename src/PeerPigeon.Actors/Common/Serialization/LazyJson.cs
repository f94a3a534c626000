using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors.Common;

/// <summary>
/// The value of a document, record or message. It stays in UTF-8 until the application asks for its token tree. From then on the tree counts,
/// because the application may change it. Thread-safe.
/// </summary>
internal sealed class LazyJson : IEquatable<LazyJson>
{
    private readonly RawJson _json;
    private JToken? _tree;
    private PayloadSerializer? _serializer;

    /// <param name="token">A tree, or the result of <see cref="RawTokens.Of"/>.</param>
    public LazyJson(JToken token)
    {
        if (token is JRaw { Value: RawJson json })
            _json = json;
        else
            _tree = token;
    }

    public JToken Tree
    {
        get
        {
            if (IsUnparsed)
                Interlocked.CompareExchange(ref _tree, Bound(_json.ToToken()), null);
            return _tree!;
        }
    }

    /// <summary>The value for code that only passes it on or prints it.</summary>
    public JToken Raw => IsUnparsed ? Bound(RawTokens.Of(_json)) : _tree!;

    /// <summary>The approximate size of the value as it was received.</summary>
    public int Bytes => _tree is JValue { Value: string text } ? text.Length : _json.Utf8.Length;

    private bool IsUnparsed => Volatile.Read(ref _tree) is null && !_json.IsAbsent;

    /// <inheritdoc cref="ApplicationJson.Bind" />
    public void Bind(PayloadSerializer serializer)
    {
        _serializer ??= serializer;
        if (_tree is { } tree)
            ApplicationJson.Bind(tree, serializer);
    }

    public bool Equals(LazyJson? other) => other is not null && (ReferenceEquals(this, other) || Equals(Tree, other.Tree));

    public override bool Equals(object? obj) => Equals(obj as LazyJson);

    public override int GetHashCode() => EqualityComparer<JToken>.Default.GetHashCode(Tree);

    private JToken Bound(JToken token) => _serializer is null ? token : ApplicationJson.Bind(token, _serializer);
}
