namespace PeerPigeon.Protocol;

/// <summary>Receives the tokens of a value from a <see cref="JsonScanner"/>. The text after the current token may still be invalid.</summary>
internal interface IJsonVisitor
{
    /// <summary>An object or an array begins.</summary>
    void Open(ReadOnlySpan<byte> utf8, int position);

    /// <summary>The innermost object or array ends.</summary>
    void Close(ReadOnlySpan<byte> utf8, int position);

    void Name(ReadOnlySpan<byte> utf8, JsonSlice name);

    void Scalar(ReadOnlySpan<byte> utf8, JsonSlice value);
}
