using Newtonsoft.Json.Linq;

namespace PeerPigeon.Actors.Common;

/// <summary>The rule for the numbers of an enum that have no name. Another version of the enum may give them any meaning.</summary>
internal static class EnumValues
{
    [ThreadStatic]
    private static bool _isStored;

    /// <summary>Whether a value may be sent and read. Zero is what a member has before it is set, and flags are combined freely.</summary>
    public static bool IsAllowed(Enum value)
    {
        Type type = value.GetType();
        if (Enum.IsDefined(type, value) || _isStored)
            return true;
        return value.Equals(Enum.ToObject(type, 0)) || type.IsDefined(typeof(FlagsAttribute), inherit: false);
    }

    /// <summary>Reads a document or record with any number, because an earlier version may have stored it, and no sender can repeat it.</summary>
    public static T? ReadStored<T>(JToken value)
    {
        bool outer = _isStored;
        _isStored = true;
        try
        {
            return ApplicationJson.Read<T>(value);
        }
        finally
        {
            _isStored = outer;
        }
    }

    public static string Refusal(Enum value) => $"{value.GetType().Name} has no member with the number {value:D}; add one, or declare an integer";
}
