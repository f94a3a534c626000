using Akka.Configuration;

namespace PeerPigeon.Hocon;

/// <summary>The exception thrown for invalid HOCON text. The message gives the line, the column, what was found and what was expected.</summary>
public sealed class HoconParserException : ConfigurationException
{
    internal HoconParserException(HoconPosition position, string fault)
        : base($"line {position.Line}, column {position.Column}: {fault}")
    {
        Line = position.Line;
        Column = position.Column;
    }

    /// <summary>The line at which the error was detected.</summary>
    /// <value>The line number, starting at 1.</value>
    public int Line { get; }

    /// <summary>The column in <see cref="Line"/> at which the error was detected.</summary>
    /// <value>The position in UTF-16 code units, starting at 1.</value>
    public int Column { get; }
}
