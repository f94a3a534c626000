using System.Globalization;
using System.Numerics;
using Newtonsoft.Json;
using Newtonsoft.Json.Linq;
using PeerPigeon.Protocol;

namespace PeerPigeon.Actors;

/// <summary>Reads a token as the application's type. Numbers are converted through their digits, because .NET's casts round them.</summary>
internal sealed class ExactTokenReader(JToken token) : JTokenReader(token)
{
    public static T? Read<T>(JToken token)
    {
        // Casts are more lenient than the serializer, and exact for all types but these.
        TypeCode type = Type.GetTypeCode(Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T));
        if (token is JValue && (token.Type == JTokenType.Null || type is not (TypeCode.Decimal or TypeCode.Double or TypeCode.DateTime)))
            return token.ToObject<T>();
        using var reader = new ExactTokenReader(token);
        return JsonSerializer.CreateDefault().Deserialize<T>(reader);
    }

    public override decimal? ReadAsDecimal()
    {
        decimal? rounded = base.ReadAsDecimal();
        if (rounded is null || CurrentToken is not JValue { Value: double value } number)
            return rounded;
        string digits = NumberTokens.LiteralOf(number) ?? value.ToString(CultureInfo.InvariantCulture);
        return decimal.TryParse(digits, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal exact) ? Current(exact) : rounded;
    }

    public override double? ReadAsDouble()
    {
        double? rounded = base.ReadAsDouble();
        return rounded is not null && CurrentToken is JValue { Value: decimal or BigInteger } number
            ? Current(double.Parse(number.ToString(CultureInfo.InvariantCulture), CultureInfo.InvariantCulture))
            : rounded;
    }

    // The serializer takes the reader's value, not what the method returns.
    private T Current<T>(T number)
    {
        SetToken(JsonToken.Float, number, updateIndex: false);
        return number;
    }
}
