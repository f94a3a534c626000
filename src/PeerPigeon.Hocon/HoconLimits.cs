namespace PeerPigeon.Hocon;

/// <summary>Bounds that keep hostile text from hanging the parser or overflowing its stack. Exceeding one is a parse error that names it.</summary>
internal static class HoconLimits
{
    /// <summary>The maximum nesting depth: brackets plus the segments of dotted keys, also after substitution.</summary>
    public const int MaxDepth = 100;

    /// <summary>UTF-16 units of one text.</summary>
    public const int MaxTextLength = 4 * 1024 * 1024;

    /// <summary>The maximum UTF-16 length of all keys and values after substitution. It stops exponential expansion.</summary>
    public const int MaxExpandedLength = 8 * 1024 * 1024;

    /// <summary>The work units charged for one lookup step through substitutions, which allocates.</summary>
    public const int SearchStepWork = 64;

    /// <summary>The work budget for resolving one text, in UTF-16 units merged, joined or visited.</summary>
    public const int MaxResolveWork = 32 * 1024 * 1024;

    /// <summary>The maximum length of a chain of dependent substitutions.</summary>
    public const int MaxResolveDepth = 400;
}
