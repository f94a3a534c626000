using System.Diagnostics.CodeAnalysis;
using Akka.Hosting;
using PeerPigeon.Hocon;

/// <summary>
/// Extension methods that add HOCON text or files to an Akka.Hosting configuration. The class is in the global namespace so that these methods take
/// precedence over Akka.Hosting's own, whose parser misreads some input.
/// </summary>
[SuppressMessage("Design", "CA1050", Justification = "The global namespace gives these methods precedence.")]
[SuppressMessage("Design", "MA0047", Justification = "The global namespace gives these methods precedence.")]
public static class PeerPigeonHoconExtensions
{
    /// <summary>Adds settings from HOCON text.</summary>
    /// <param name="akka">The actor system's configuration builder.</param>
    /// <param name="hocon">HOCON text.</param>
    /// <param name="addMode">With <c>Append</c>, existing settings take precedence; with <c>Prepend</c>, the added ones do.</param>
    /// <exception cref="HoconParserException">The text is not HOCON; the message names line and column.</exception>
    public static AkkaConfigurationBuilder AddHocon(this AkkaConfigurationBuilder akka, string hocon, HoconAddMode addMode) =>
        akka.AddHocon(HoconConfig.Parse(hocon), addMode);

    /// <summary>Adds the settings of a HOCON file.</summary>
    /// <param name="akka">The actor system's configuration builder.</param>
    /// <param name="hoconFilePath">The file.</param>
    /// <param name="addMode">With <c>Append</c>, existing settings take precedence; with <c>Prepend</c>, the added ones do.</param>
    /// <exception cref="Akka.Configuration.ConfigurationException">The file is not HOCON; the message names file, line and column.</exception>
    public static AkkaConfigurationBuilder AddHoconFile(this AkkaConfigurationBuilder akka, string hoconFilePath, HoconAddMode addMode) =>
        akka.AddHocon(HoconConfig.ParseFile(hoconFilePath), addMode);
}
