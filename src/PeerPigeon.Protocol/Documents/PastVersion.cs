using System.Globalization;
using System.Runtime.InteropServices;

namespace PeerPigeon.Protocol;

/// <summary>An earlier version of a document.</summary>
/// <param name="Writer">The peer that wrote it.</param>
/// <param name="Time">The time of the write, in milliseconds since 1970 by the writer's clock.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct PastVersion(PeerId Writer, long Time)
{
    /// <summary>Parses the output of <see cref="ToString"/>.</summary>
    public static bool TryParse(string text, out PastVersion version)
    {
        ArgumentNullException.ThrowIfNull(text);
        version = default;
        string[] parts = text.Split(' ');
        if (parts.Length != 2 || !PeerId.TryParse(parts[0], out PeerId writer)
            || !long.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out long time))
            return false;
        version = new(writer, time);
        return version.ToString() == text;      // the signature covers the text
    }

    /// <inheritdoc />
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Writer} {Time}");
}
