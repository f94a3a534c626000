using Newtonsoft.Json.Linq;
using PeerPigeon.Cli.Shell;

namespace PeerPigeon.Cli.Output;

/// <summary>Writes JSON Lines events to standard output, for verbs that have no local peer.</summary>
internal static class EventOutput
{
    public static void WriteEvent(this CliEnvironment env, string name, params ReadOnlySpan<(string Name, JToken? Value)> fields) =>
        env.Out.Write(EventLine.Of(env.Time, name, peer: null, env.Room is null ? fields : [.. fields, ("room", env.Room)]) + "\n");

    public static void WriteEvent(this CliEnvironment env, string name, IBody body) =>
        env.WriteEvent(name, [.. BodyJson.FieldsOf(body).Select(field => (field.Name, (JToken?)BodyJson.Of(field.Value)))]);

    public static void WriteEvent(this CliEnvironment env, string name, JObject fields) =>
        env.WriteEvent(name, fields.Properties().Select(field => (field.Name, (JToken?)field.Value)).ToArray());
}
