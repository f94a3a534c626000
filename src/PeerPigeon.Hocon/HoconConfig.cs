using System.Reflection;
using Akka.Configuration;

namespace PeerPigeon.Hocon;

/// <summary>Creates Akka.NET configurations from HOCON text, using a parser that reports the line and column of errors.</summary>
public static class HoconConfig
{
    /// <summary>Parses <paramref name="text"/> and resolves its substitutions from the text itself or from environment variables.</summary>
    /// <exception cref="HoconParserException">The text is not valid HOCON, or exceeds a limit. The message gives the line and column.</exception>
    public static Config Parse(string text) => HoconValue.Parse(text).ToConfig();

    /// <summary>Parses a file.</summary>
    /// <exception cref="ConfigurationException">The file is not HOCON, or not in UTF-8; the message names file, line and column.</exception>
    public static Config ParseFile(string path)
    {
        try
        {
            return HoconValue.ParseFile(path).ToConfig();
        }
        catch (HoconParserException fault)
        {
            throw new ConfigurationException($"{path}: {fault.Message}", fault);
        }
    }

    /// <summary>Parses an embedded resource.</summary>
    /// <exception cref="ConfigurationException">There is no such resource, or it is not HOCON.</exception>
    public static Config FromResource(string name, Assembly assembly)
    {
        ArgumentNullException.ThrowIfNull(assembly);
        using var stream = assembly.GetManifestResourceStream(name)
            ?? throw new ConfigurationException(
                $"{assembly.GetName().Name} embeds no resource {name}; it has {string.Join(", ", assembly.GetManifestResourceNames())}");
        using var reader = new StreamReader(stream);
        return Parse(reader.ReadToEnd());
    }
}
