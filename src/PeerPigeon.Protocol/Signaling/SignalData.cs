namespace PeerPigeon.Protocol;

/// <summary>The base type for the typed content of a signalling message's <c>data</c> field.</summary>
internal abstract record SignalData
{
    private protected SignalData()
    {
    }

    /// <summary>Unknown fields as received, joined by commas; <see cref="ToJson"/> writes them again.</summary>
    public ReadOnlyMemory<byte> Extra { get; internal init; }

    /// <summary>The value to put into <see cref="SignalMessage.Data"/>.</summary>
    public RawJson ToJson()
    {
        var output = new JsonOutput(256);
        output.Open('{');
        Write(ref output);
        output.RawFields(Extra.Span);
        output.Close('}');
        return new(output.ToArray());
    }

    private protected abstract void Write(ref JsonOutput output);
}
