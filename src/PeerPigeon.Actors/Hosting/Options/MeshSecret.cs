namespace PeerPigeon.Actors.Hosting;

/// <summary>An option that keeps strangers out of a network, and its value.</summary>
internal readonly record struct MeshSecret(string Option, string Value)
{
    /// <summary>The secrets that are set.</summary>
    public static IEnumerable<MeshSecret> AllOf(PeerOptions options)
    {
        if (!string.IsNullOrWhiteSpace(options.NetworkKey))
            yield return new MeshSecret(nameof(options.NetworkKey), options.NetworkKey);
        if (!string.IsNullOrWhiteSpace(options.NetworkSecret))
            yield return new MeshSecret(nameof(options.NetworkSecret), options.NetworkSecret);
        if (!string.IsNullOrWhiteSpace(options.Invitation))
            yield return new MeshSecret(nameof(options.Invitation), options.Invitation);
    }

    /// <summary>The name only, so that the value reaches no log.</summary>
    public override string ToString() => Option;
}
