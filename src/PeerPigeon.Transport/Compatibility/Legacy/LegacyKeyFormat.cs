using System.Buffers.Text;
using System.Diagnostics.CodeAnalysis;

namespace PeerPigeon.Transport;

/// <summary>Public keys as PeerPigeon 1.1.3 writes them: both coordinates of the point, each as base64url, with a dot between.</summary>
internal static class LegacyKeyFormat
{
    private const int CoordinateBytes = (CurvePoint.Bytes - 1) / 2;

    public static string Of(ReadOnlySpan<byte> point) =>
        $"{Base64Url.EncodeToString(point.Slice(1, CoordinateBytes))}.{Base64Url.EncodeToString(point[(1 + CoordinateBytes)..])}";

    public static bool TryRead(string text, [NotNullWhen(true)] out byte[]? point)
    {
        point = null;
        if (text.Split('.') is not [var x, var y] || !IsCoordinate(x) || !IsCoordinate(y))
            return false;
        point = [4, .. Base64Url.DecodeFromChars(x), .. Base64Url.DecodeFromChars(y)];
        return CurvePoint.IsValid(point);
    }

    private static bool IsCoordinate(string text) => Base64Url.IsValid(text, out int length) && length == CoordinateBytes;
}
